using System.Collections.Immutable;
using Gossip.Actors.Keys;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Figures = System.Collections.Generic.OrderedDictionary<string, double>;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures a hub whose sites have restarted daily for three years. Half of the starts were
/// offline, and each of those has begun a new log.
/// </summary>
internal sealed class RestartingFleet(RunningFleet fleet, Settings settings)
{
    private const int OfflineStarts = 3 * 365 / 2;

    private NodeProcess Hub => fleet.Hubs[0];

    public static async Task<(Figures Young, Figures Aged)> MeasureAsync(Settings settings)
    {
        await using var fleet = new RunningFleet(settings) { HasGroup = false };
        await fleet.StartHubAsync(nodes: 1);
        await fleet.AddSitesAsync(settings.Sites);
        await fleet.StartSitesAsync();
        await fleet.PublishAtEachSiteAsync(1, waitsForHub: true);
        var subject = new RestartingFleet(fleet, settings);
        var young = await subject.MeasureAsync(logsPerSite: 1);
        return (young, await subject.MeasureAsync(logsPerSite: OfflineStarts));
    }

    /// <summary>Returns new logs of the author of an entry, each after the one before.</summary>
    private static ImmutableArray<Entry> WriteLogs(Entry last, P256Signer key, int logs)
    {
        var entries = ImmutableArray.CreateBuilder<Entry>(OfflineStarts);
        var (author, invitation) = (last.Dot.Log.Author, last.Dot.Log.Invitation);
        for (var i = 0; i < OfflineStarts; i++)
        {
            var before = last.Dot;
            var header = i < logs
                ? last.Header with
                {
                    Log = new(author, RandomSource.NextNumber(), invitation),
                    Seq = 1,
                    Prev = EntryId.None,
                    Clock = [new(before.Log, before.Seq, last.Id.Hash.Prefix)],
                }
                : last.Header with { Seq = before.Seq + 1, Prev = last.Id, Clock = [] };
            var bytes = EntryFormat.Encode(header);
            var id = EntryId.Of(bytes);
            last = new(new(header, id, bytes, key.Sign(id)), last.PayloadList);
            entries.Add(last);
        }

        return entries.MoveToImmutable();
    }

    private static async Task AppendAsync(
        IEntryStore store, TopicRef topic, ImmutableArray<Entry> entries)
    {
        const long Generation = 1;
        var position = (await store.LoadAsync(topic, Generation, default)).Position;
        var heads = entries.GroupBy(entry => entry.Dot.Log).Select(log => log.Last());

        // A node records that the first entry of each log has named the log before it.
        var earlier = heads.SkipLast(1)
            .Select(head => StoreFiller.Whole(head) with { ImpliedAt = head.Dot.Seq });
        var commit = new TopicCommit
        {
            Topic = topic.Id,
            Number = 1,
            Entries = entries,
            Logs = [.. earlier, StoreFiller.Whole(entries[^1])],
            Placements = [.. entries.Select(entry => new DeliveryPosition(entry.Dot, ++position))],
        };
        await store.CommitAsync(commit, Generation, default);
    }

    private async Task<Figures> MeasureAsync(int logsPerSite)
    {
        await fleet.StopSitesAsync();
        await Hub.KillAsync();
        await WriteHistoryAsync(logsPerSite);
        await fleet.RestartHubAsync(0);
        var figures = new Figures { ["start_seconds"] = Hub.ReadySeconds };
        await fleet.StartSitesAsync();
        await fleet.WaitUntilInSyncAsync(Hub);
        var rounds = Math.Max(1, (int)(settings.Seconds * settings.Rate) / settings.Sites);
        await fleet.PublishAtEachSiteAsync(rounds, waitsForHub: true);
        await Task.Delay(TimeSpan.FromSeconds(settings.WarmUpSeconds), TimeProvider.System);

        // A site runs a round every 15 seconds.
        var usage = new Usage([Hub.Id], TimeProvider.System);
        await Task.Delay(TimeSpan.FromSeconds(3 * settings.Seconds), TimeProvider.System);
        var idle = usage.Stop();
        figures["idle_wire_bytes_per_second"] = idle.WireBytes / idle.Seconds;
        figures["idle_cpu_ms_per_second"] = 1000 * idle.CpuSeconds / idle.Seconds;

        usage = new([Hub.Id], TimeProvider.System);
        await fleet.PublishAtEachSiteAsync(rounds, waitsForHub: true);
        var busy = usage.Stop();
        figures["publish_wire_bytes"] = (double)busy.WireBytes / (rounds * settings.Sites);
        figures["publish_cpu_ms"] = 1000 * busy.CpuSeconds / (rounds * settings.Sites);
        figures["memory_bytes"] = Machine.MemoryBytes(Hub.Id);
        figures["heap_bytes"] = (long)(await Hub.AskAsync("heap"))["bytes"]!;
        return figures;
    }

    /// <summary>Writes the same entries straight into the stores of the hub and of each site.
    /// </summary>
    private async Task WriteHistoryAsync(int logsPerSite)
    {
        await using var hub = await SqliteStore.OpenAsync(Hub.Directory, default);
        foreach (var (key, store) in fleet.SiteStores)
        {
            var topic = (await store.TopicsAsync(default))
                .Single(joined => joined.Name.Value.StartsWith("site/", StringComparison.Ordinal));
            var delivered =
                await store.ReadDeliveredAsync(topic.Id, 0, int.MaxValue, int.MaxValue, default);
            var entries = WriteLogs(delivered[^1].Entry, key, logsPerSite);
            await AppendAsync(store, topic, entries);
            await AppendAsync(hub, topic, entries);
        }
    }
}
