using System.Collections.Concurrent;
using System.Diagnostics;

namespace Gossip.Crash;

/// <summary>
/// Kills an <see cref="EntityNode"/> under load, each time on its data again. No reply may lack its
/// event, no event count twice, and each has its effect: once, or again with the same key.
/// </summary>
internal sealed class EntityRun(int kills, int seed)
{
    /// <summary>The first argument of the process that is killed.</summary>
    public const string Victim = "entities-victim";

    /// <summary>Replies and effects after which a life ends at the latest.</summary>
    private const int LinesMax = 1500;

    private readonly HashSet<(string Id, string Number)> _replies = [];
    private readonly ConcurrentDictionary<(string Id, string Number), string> _effects = [];
    private long _repeated;
    private long _wrong;

    public async Task<EntityRunReport> RunAsync(CancellationToken stop)
    {
        var (random, data) = (new Random(seed), Directory.CreateTempSubdirectory("gossip-crash-"));
        try
        {
            for (var kill = 0; kill < kills; kill++)
            {
                await KillAsync(data.FullName, 1 + random.Next(LinesMax), stop);
            }

            await using var node = await EntityNode.StartAsync(data.FullName, Hear);
            return await JudgeAsync(node, stop);
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }

    /// <summary>In the process that is killed. Ends when whoever started it does.</summary>
    public static async Task<int> SufferAsync(string directory)
    {
        var node = await EntityNode.StartAsync(directory, Console.WriteLine);
        await await Task.WhenAny(EntityNode.Ids.Select(CountAsync).Append(Task.Run(Console.Read)));
        return 0;

        async Task CountAsync(string id)
        {
            for (var last = (await node.AskAsync(id, 0)).Last; ;)
            {
                await node.AskAsync(id, ++last);
                Console.WriteLine($"reply {id} {last}");
            }
        }
    }

    private async Task KillAsync(string directory, int lines, CancellationToken stop)
    {
        using var victim = Process.Start(
            new ProcessStartInfo("dotnet", [typeof(EntityRun).Assembly.Location, Victim, directory])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
        while (await victim.StandardOutput.ReadLineAsync(stop) is { } line)
        {
            Hear(line);
            if (--lines == 0)
            {
                victim.Kill();
            }
        }

        await victim.WaitForExitAsync(stop);
        _wrong += lines > 0 ? 1 : 0; // It ended by itself.
    }

    /// <summary>A number is given twice when the event of its first reply was lost.</summary>
    private void Hear(string line)
    {
        switch (line.Split(' '))
        {
            case ["reply", var id, var number] when !_replies.Add((id, number)):
                _wrong++;
                break;
            case ["effect", var id, var number, var key] when !_effects.TryAdd((id, number), key):
                _repeated++;
                _wrong += _effects[(id, number)] == key ? 0 : 1;
                break;
        }
    }

    private async Task<EntityRunReport> JudgeAsync(EntityNode node, CancellationToken stop)
    {
        var (events, wrong) = (0L, 0L);
        foreach (var id in EntityNode.Ids)
        {
            // Effects come in order: after that of one more event, none is due.
            var state = await node.AskAsync(id, (await node.AskAsync(id, 0)).Last + 1);
            while (!_effects.ContainsKey((id, $"{state.Last}")))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, stop);
            }

            events += state.Last;
            wrong += state.OutOfTurn + (_replies.Contains((id, $"{state.Last}")) ? 1 : 0);
        }

        return new(
            kills, events, _effects.Count, _repeated, await node.TrimmedAsync(), _wrong + wrong);
    }
}

/// <param name="Kills">Of the process.</param>
/// <param name="Events">That the states contain.</param>
/// <param name="Effects">Events that had their effect.</param>
/// <param name="Repeated">Effects that came again.</param>
/// <param name="Trimmed">Entries for which checkpoints stand.</param>
/// <param name="Wrong">Events that were lost or counted twice, and keys that changed.</param>
internal sealed record EntityRunReport(
    int Kills, long Events, long Effects, long Repeated, long Trimmed, long Wrong)
{
    public bool IsFaultless => Wrong == 0 && Effects == Events;
}
