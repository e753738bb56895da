using System.Diagnostics;
using System.Globalization;

namespace Gossip.Crash;

/// <summary>
/// Kills a process with many topic actors under load, each time on its data again. Then every
/// actor's state is compared with a recount of its topic.
/// </summary>
internal sealed record ActorRun(string Directory, int Topics, int Each, int Kills, int Seed)
{
    /// <summary>The first argument of the process that is killed.</summary>
    public const string Victim = "topic-actors-victim";

    private const string Ready = "ready";

    /// <summary>Long enough for snapshots to be on their way; up to twice as long.</summary>
    private static readonly TimeSpan LifeMin = TimeSpan.FromSeconds(0.8);

    public async Task<ActorReport> RunAsync(CancellationToken stop)
    {
        var random = new Random(Seed);
        for (var kill = 0; kill < Kills; kill++)
        {
            using var victim = Start();
            var ready = await victim.StandardOutput.ReadLineAsync(stop);
            if (ready != Ready)
            {
                throw new InvalidOperationException($"The node ended before it was ready: {ready}");
            }

            await Task.Delay((1 + random.NextDouble()) * LifeMin, TimeProvider.System, stop);
            victim.Kill();
            await victim.WaitForExitAsync(stop);
        }

        await using var node = await ActorNode.StartAsync(Directory, Topics, Each, stop);
        var (payloads, wrong) = await node.JudgeAsync(stop);
        return new(Kills, Topics * Each, payloads, wrong);
    }

    /// <summary>In the process that is killed. Ends when whoever started it does.</summary>
    public static async Task<int> SufferAsync(string[] args)
    {
        var numbers = args[2..].Select(a => int.Parse(a, CultureInfo.InvariantCulture)).ToArray();
        await using var node = await ActorNode.StartAsync(args[1], numbers[0], numbers[1], default);

        // Its life counts from here: a start alone may take longer on a busy machine.
        await node.PublishAsync(0, default);
        await Console.Out.WriteLineAsync(Ready);
        using var stop = new CancellationTokenSource();
        var load = node.LoadAsync(stop.Token);
        await Task.WhenAny(load, Console.In.ReadLineAsync());
        await stop.CancelAsync();
        return 0;
    }

    private Process Start() => Process.Start(new ProcessStartInfo("dotnet")
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        ArgumentList =
        {
            typeof(ActorRun).Assembly.Location,
            Victim,
            Directory,
            Topics.ToString(CultureInfo.InvariantCulture),
            Each.ToString(CultureInfo.InvariantCulture),
        },
    })!;
}

/// <param name="Kills">Of the process.</param>
/// <param name="Actors">On all topics.</param>
/// <param name="Payloads">That all topics hold.</param>
/// <param name="Wrong">Actors whose state is not a recount of their topic.</param>
internal sealed record ActorReport(int Kills, int Actors, long Payloads, int Wrong);
