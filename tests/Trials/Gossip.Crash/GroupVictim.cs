using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Crash;

/// <summary>
/// A process of a <see cref="GroupRun"/>: a node that publishes and runs a worker with default
/// options. A line on its standard input ends the publishing, and the end of input shuts it down.
/// </summary>
internal static class GroupVictim
{
    /// <summary>The first argument of the process.</summary>
    public const string Verb = "groups-victim";

    private const string Topic = "orders";
    private const string Group = "invoicing";

    public static async Task<int> RunAsync(string directory, string listen, string[] others)
    {
        var options = new GossipOptions
        {
            DataDirectory = directory,
            Listen = listen,
            Bootstrap = [.. others],
            Cluster = false,
        };
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, default);
        await node.Groups.JoinAsync<string>(
            Topic,
            Group,
            (message, _) =>
                Console.Out.WriteLineAsync($"handled {message.Value}", CancellationToken.None));
        var quiet = Task.Run(Console.ReadLine);
        var end = quiet.ContinueWith(_ => Console.In.ReadToEnd(), TaskScheduler.Default);
        for (var (number, shown) = (0, 0); !end.IsCompleted; number++)
        {
            if (!quiet.IsCompleted)
            {
                var text = $"{Environment.ProcessId}-{number}";
                await node.PublishAsync(Topic, text);
                Console.WriteLine($"published {text}");
            }

            var buckets = node.Groups.Find(Topic, Group)?.Workers
                .Where(worker => worker.Node == node.Did.ToString()).Sum(worker => worker.Buckets);
            if (buckets is { } count && count != shown)
            {
                Console.WriteLine($"buckets {shown = count}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        }

        return 0;
    }
}
