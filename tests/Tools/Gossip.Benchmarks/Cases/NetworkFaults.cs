using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// All nodes publish while the kernel damages the network between them, one fault after the other:
/// what is missing when it heals, and how long it takes until nothing is.
/// </summary>
internal sealed class NetworkFaults : ICase
{
    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly TimeSpan FlapInterval = TimeSpan.FromSeconds(1.5);

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        var hosts = new BridgedHosts(cluster);
        await hosts.StartAsync(settings.Nodes);
        var load = new Load(cluster, settings with { Publishers = settings.Nodes });
        var work = new Work(Concurrency: 1024)
        {
            Rate = Math.Max(1, settings.Rate / settings.Nodes),
            Seconds = settings.Seconds,
        };
        await load.RunAsync(work with { Seconds = settings.WarmUpSeconds });
        foreach (var fault in FaultsOf(hosts))
        {
            await cluster.ConnectedAsync();
            report.Add(await MeasureAsync(fault, hosts, cluster, load, work));
        }
    }

    private static Fault[] FaultsOf(BridgedHosts hosts) =>
    [
        new("none", _ => Task.CompletedTask),
        new("loss-5", host => hosts.LoseAsync(host, percent: 5)),
        new("loss-20", host => hosts.LoseAsync(host, percent: 20)),
        new("rate-256k", host => hosts.LimitAsync(host, kilobits: 256)),
        new("one-way", host => host == 0 ? hosts.BlockAsync(0, [1]) : Task.CompletedTask),
        new("halves", host => hosts.BlockAsync(host, hosts.All.Where(h => h % 2 != host % 2))),
        new("flaps", _ => Task.CompletedTask) { Meanwhile = FlapAsync },
    ];

    private static async Task<JsonObject> MeasureAsync(
        Fault fault, BridgedHosts hosts, NodeCluster cluster, Load load, Work work)
    {
        await Task.WhenAll(hosts.All.Select(fault.Begin));
        using var over = new CancellationTokenSource();
        var meanwhile = fault.Meanwhile(over.Token);
        var (received, healed) = (0L, 0L);
        var phase = await load.RunAsync(work with { AfterPublishing = HealAsync });
        var seconds = Time.GetElapsedTime(healed).TotalSeconds;
        return new()
        {
            ["case"] = "faults",
            ["fault"] = fault.Name,
            ["nodes"] = phase.Nodes,
            ["payloads"] = phase.Published,
            ["missing_at_heal"] = (phase.Published * phase.Nodes) - received,
            ["heal_seconds"] = Math.Round(seconds, 3),
            ["lost"] = phase.Lost,
            ["duplicates"] = phase.Duplicates,
        };

        async Task HealAsync()
        {
            received = (await cluster.AskAllAsync("poll")).Sum(poll => (long)poll["received"]!);
            await over.CancelAsync();
            await meanwhile;
            await Task.WhenAll(hosts.All.Select(hosts.HealAsync));
            healed = Time.GetTimestamp();
        }
    }

    private static async Task FlapAsync(CancellationToken over)
    {
        for (var isUp = false; !over.IsCancellationRequested; isUp = !isUp)
        {
            await BridgedHosts.SetLinkAsync(0, isUp);
            await Task.Delay(FlapInterval, Time, over)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>What is done to each host before the load, and what goes on during it.</summary>
    private sealed record Fault(string Name, Func<int, Task> Begin)
    {
        public Func<CancellationToken, Task> Meanwhile { get; init; } = _ => Task.CompletedTask;
    }
}
