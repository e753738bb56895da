using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Entities;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Every node writes up to 1,000 events a second: first each to an entity of its own, then all to
/// one. All entities are live everywhere, so the difference is what applying again costs.
/// </summary>
internal static class ContendedEntity
{
    private const int Burst = 50;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(Burst);

    public static async Task MeasureAsync(List<GossipNode> nodes, Settings settings, Report report)
    {
        var classes = nodes.ConvertAll(_ => new Tally());
        var sites = await Task.WhenAll(nodes.Zip(
            classes, (node, tally) => node.AttachEntitiesAsync(new("contended"), tally, default)));
        await Task.WhenAll(sites.SelectMany(
            site => sites.Select((_, i) => site.AskAsync<long>($"{i}", 0, default))));
        await Task.WhenAll(sites.Select(site => WriteAsync(site, "warm", settings.WarmUp ?? 3)));
        foreach (var isShared in new[] { false, true })
        {
            var (cpu, applied) = (Environment.CpuUsage.TotalTime, classes.Sum(c => c.Applied));
            var begun = Stopwatch.GetTimestamp();
            var events = (await Task.WhenAll(sites.Select(
                (site, i) => WriteAsync(site, $"{(isShared ? 0 : i)}", settings.Seconds)))).Sum();
            var seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds;
            report.Add(new()
            {
                ["case"] = "entities",
                ["of"] = isShared ? "one-for-all-nodes" : "one-for-each-node",
                ["commands_per_second"] = Math.Round(events / seconds),
                ["reapplied_per_event"] = Math.Round(
                    (classes.Sum(c => c.Applied) - applied) / (double)events / nodes.Count - 1, 1),
                ["cpu_ms_per_node_and_second"] = Math.Round(
                    (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds / seconds
                    / nodes.Count),
            });
        }
    }

    private static async Task<int> WriteAsync(
        IReplicatedEntities<Tally> site, string id, double seconds)
    {
        using var timer = new PeriodicTimer(Interval);
        var (begun, events) = (Stopwatch.GetTimestamp(), 0);
        do
        {
            events += (await Task.WhenAll(Enumerable.Range(0, Burst)
                .Select(_ => site.AskAsync<long>(id, 1, default)))).Length;
        }
        while (await timer.WaitForNextTickAsync()
            && Stopwatch.GetElapsedTime(begun).TotalSeconds < seconds);
        return events;
    }
}
