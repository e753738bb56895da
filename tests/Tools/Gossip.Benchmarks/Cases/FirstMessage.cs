using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures how long a lone instance with a shared database takes until it is ready, and from then
/// until its consumer group has handled a message.
/// </summary>
internal sealed class FirstMessage : ICase
{
    private const int DefaultStarts = 20;

    private static readonly string[] Command =
        [.. Self.Command, ServiceWorker.Verb, ServiceWorker.InSeat];

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        await cluster.StartPostgresAsync(isShared: true);

        // This start is not measured, because it creates the tables.
        await cluster.AddAsync(1, Command, subscribes: _ => false);
        List<double> ready = [], handled = [];
        while (ready.Count < (settings.Count ?? DefaultStarts))
        {
            await cluster.EndAsync(0, isKilled: false);
            var node = await cluster.RestartAsync(0, phase: 0, command: Command);
            var answer = await node.AskAsync("first-message");
            ready.Add(node.ReadySeconds);
            handled.Add((double)answer["seconds"]!);
        }

        report.Add(new()
        {
            ["case"] = "first-message",
            ["starts"] = ready.Count,
            ["ready_p50_seconds"] = PercentileOf(ready, 0.5),
            ["ready_p99_seconds"] = PercentileOf(ready, 0.99),
            ["first_message_p50_seconds"] = PercentileOf(handled, 0.5),
            ["first_message_p99_seconds"] = PercentileOf(handled, 0.99),
        });
    }

    private static double PercentileOf(List<double> values, double part) =>
        Load.Percentile([.. values.Order()], part);
}
