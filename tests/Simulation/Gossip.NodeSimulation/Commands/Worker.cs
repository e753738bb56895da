using System.Text.Json;

namespace Gossip.NodeSimulation;

/// <summary>
/// The process in which stories run. The hooks affect a whole process, so nothing else runs here.
/// It reads one story from each line of its input, and answers with one line.
/// </summary>
internal static class Worker
{
    public const string Argument = "worker";

    /// <summary>Some code of the node takes shortcuts only on a thread of the pool.</summary>
    public static Task RunAsync(string directory) => Task.Run(() =>
    {
        var answers = Console.Out;
        Console.SetOut(Console.Error);

        // Otherwise each start of a node compiles its service factories.
        AppContext.SetSwitch("Microsoft.Extensions.DependencyInjection.DisableDynamicEngine", true);
        Hook.InstallAll();
        while (Console.ReadLine() is { } line)
        {
            var story = StoryFormat.Parse(JsonSerializer.Deserialize<string>(line)!);
            var began = Environment.CpuUsage.TotalTime;
            var outcome = Run(story, directory);
            outcome = outcome with { CpuTime = Environment.CpuUsage.TotalTime - began };
            answers.WriteLine(JsonSerializer.Serialize(outcome));
        }
    });

    private static Outcome Run(Story story, string directory)
    {
        HashHooks.BeginRun();
        AkkaState.BeginRun(story.Seed);
        using var world = new World(story, directory);
        FlushHooks.FindDisk = path =>
            world.Disks.Select(disk => disk.Tables).FirstOrDefault(disk => disk.Contains(path));
        try
        {
            return new StoryRun(world).Run();
        }
        catch (Exception e)
        {
            var finding = e is FormatException
                ? new Finding("story.invalid", e.Message)
                : new("simulation.failed", e.ToString());
            return new([finding], world.Trace.Digest) { Trace = world.Trace.Lines };
        }
    }
}
