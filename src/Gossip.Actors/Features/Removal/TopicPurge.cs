using System.Collections.Immutable;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Removal;

/// <summary>
/// Deletes the entries that a topic has delivered so far, by raising the floors of its logs as
/// retention does. The topic goes on replicating, and refuses entries below those floors.
/// </summary>
internal sealed class TopicPurge(
    NodeContext node, StoreAccess storage, NodeFacts facts, RunningPurges purges,
    Publisher publisher, TopicActorsFeature actors, RemovalChecks checks)
{
    /// <summary>Leaves out the entries of the policy, which are not messages and stay.</summary>
    public static StoreStatistics WithoutPolicy(StoreStatistics all, IEnumerable<Entry> policy) =>
        all with
        {
            Payloads = Math.Max(0, all.Payloads - policy.Sum(entry => entry.PayloadCount)),
            Bytes = Math.Max(0, all.Bytes - policy.Sum(entry => (long)entry.Size)),
        };

    /// <exception cref="GossipException">
    /// removal-refused, force-required, topic-busy, store-…, stopped.
    /// </exception>
    public async Task<TopicRemoval> PurgeAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        purges.Begin(topic.Id);
        try
        {
            return await RunAsync(topic, force, stop).ConfigureAwait(false);
        }
        finally
        {
            purges.End(topic.Id);
        }
    }

    private async Task<TopicRemoval> RunAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        var shared = topic.Name.IsInMemory ? null : checks.Shared;
        if (shared is not null)
        {
            await shared.CatchUpAsync(topic.Id).ConfigureAwait(false);
        }

        // Taken before the check, which then covers at least these entries.
        var delivery = facts.DeliveryOf(topic.Id);
        var slots = PeerCopies.SlotsOf(delivery);
        await checks.CheckPurgeAsync(topic, force, stop).ConfigureAwait(false);
        await actors.SaveAsync(topic.Id).ConfigureAwait(false);
        if (shared is not null && delivery is not null)
        {
            await shared.AwaitSnapshotsAsync(topic.Id, delivery.Position, stop)
                .ConfigureAwait(false);
        }

        var before = await StatisticsAsync(topic.Id, stop).ConfigureAwait(false);
        var segments = await storage.AskAsync(store => store.SurveyAsync(topic.Id, stop))
            .ConfigureAwait(false);
        foreach (var floors in Steps(slots, segments))
        {
            // A step is not cancelled, so that none is still under way when the purge has ended.
            stop.ThrowIfCancellationRequested();
            await publisher
                .AskAsync(
                    topic.Id, call => new Signal.Purge(topic.Id, call, floors),
                    CancellationToken.None)
                .ConfigureAwait(false);
        }

        // Entries that arrive meanwhile make these figures a little too low.
        var after = await StatisticsAsync(topic.Id, stop).ConfigureAwait(false);
        var removal = new TopicRemoval(
            topic.Name.Value, Math.Max(0, before.Payloads - after.Payloads),
            Math.Max(0, before.Bytes - after.Bytes))
        {
            RemainingMessages = await CountKeptAsync(topic.Id, slots, stop).ConfigureAwait(false),
        };
        node.Logger.TopicPurged(topic.Name, removal.Messages, removal.Bytes);
        return removal;
    }

    /// <summary>The floors of one commit after the other.</summary>
    private static ImmutableArray<ImmutableArray<Dot>> Steps(
        Dictionary<LogId, IntervalSet> slots, ImmutableArray<Segment> segments)
    {
        var meanBytes = segments.ToDictionary(
            segment => (segment.Log, segment.Number),
            segment => segment.Bytes / Math.Max(1, segment.Entries));
        var steps = new DeletionSteps();
        foreach (var (log, held) in slots)
        {
            for (var rest = held; !rest.IsEmpty;)
            {
                var first = rest[0].First;
                var entryBytes = meanBytes.GetValueOrDefault((log, Segment.NumberOf(first)));
                var end = Math.Min(
                    rest.Last + 1, Segment.FloorAt(first) + SegmentLength.Standard.Slots);
                var count = Math.Min(end - first, steps.RoomFor(entryBytes));
                steps.Add(new(log, first + count), count, count * entryBytes);
                rest = rest.Within(first + count, Dot.SeqMax);
            }
        }

        return steps.Drain();
    }

    /// <summary>Counts the messages in the last entries of logs, where these had to stay.</summary>
    private async Task<long> CountKeptAsync(
        TopicId topic, Dictionary<LogId, IntervalSet> slots, CancellationToken stop)
    {
        var count = 0L;
        foreach (var (log, held) in slots.Where(log => !log.Value.IsEmpty))
        {
            var last = new SeqRange(held.Last, held.Last);
            var kept = await storage
                .AskAsync(store => store.ReadAsync(topic, log, last, 1, 1, stop))
                .ConfigureAwait(false);
            count += kept.Sum(entry => entry.MessageCount);
        }

        return count;
    }

    private Task<StoreStatistics> StatisticsAsync(TopicId topic, CancellationToken stop) =>
        storage.AskAsync(store => store.StatisticsAsync(topic, stop));
}
