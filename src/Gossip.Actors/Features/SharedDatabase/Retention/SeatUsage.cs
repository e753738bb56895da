using System.Collections.Concurrent;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.SharedDatabase.Retention;

/// <summary>Describes how this instance uses a topic, and which limits it has for it.</summary>
internal sealed class SeatUsage(
    NodeContext node, OtherSeats seats, NodeFacts facts, CarriedTopics topics,
    ReaderWatch readers, ReplayedLabels replayed, TopicActorsFeature actors, LatestTopics latest,
    GroupDirectory groups)
{
    /// <summary>The topics that a peer outside the database has had since the node started.
    /// </summary>
    private readonly ConcurrentDictionary<TopicId, bool> _sharedOutside = new();

    /// <summary>
    /// An application that is being upgraded has no record of what it reads. It must not count as a
    /// mere publisher before its actors have been attached.
    /// </summary>
    private bool MayAttachReaders => node.Now.Elapsed < SeatReleases.AttachWait
        && seats.View is { } view && view.List.Seats.Any(
            seat => seat.Application == view.Own.Application && view.List.IsOld(seat));

    public bool IsLatest(TopicId topic) => latest.Find(topic) is not null;

    /// <summary>A named subscription shows that the application reads, even if it does not run.
    /// </summary>
    public async Task<bool> HasSubscriptionAsync(TopicId topic, CancellationToken stop) =>
        (await seats.Store.ReadersAsync(topic, stop).ConfigureAwait(false)).Any(
            reader => !TopicMarks.IsHidden(reader.Name) && !RetentionHolds.IsHold(reader.Name));

    /// <summary>Returns the terms without holds; null if the topic's limits are unknown.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="known">Traits that were found earlier.</param>
    public SeatTerms? Describe(TopicRef topic, SeatTraits known)
    {
        if (topics.LimitsOf(topic.Id) is not { } limits)
        {
            return null;
        }

        var retention = node.Options.Retention;
        var compaction = limits.IsProtected ? default : FindCompaction(topic.Id);
        var replays =
            replayed.Contains(topic.Name) || actors.AreIn(topic.Name) || IsLatest(topic.Id);

        // Dead letters belong to those who read their source.
        TopicId[] used = CompanionTopics.SourceOf(topic.Name) is { } source
            ? [topic.Id, source]
            : [topic.Id];
        var hasOwnLimit = limits.Chosen != ChosenLimits.None || limits.OfAllTopics.IsBounded
            || retention.BytesMax > 0 || retention.DeleteExpired || compaction.IsBounded;
        var traits = (known & TopicTerms.Lasting)
            | If(replays || Array.Exists(used, IsRead), SeatTraits.Reads)
            | If(Array.Exists(used, HasPublished) && !MayAttachReaders, SeatTraits.Publishes)
            | If(hasOwnLimit, SeatTraits.HasOwnLimit)
            | If(limits.IsProtected, SeatTraits.Protects)
            | If(HasOutsidePeers(topic.Id), SeatTraits.HasOutsidePeers)
            | If(replays, SeatTraits.Replays)
            | If(retention.DeleteExpired && !limits.IsProtected, SeatTraits.DeletesExpired)
            | If(retention.DeleteIdleLogs, SeatTraits.DeletesIdleLogs);
        return new(seats.View!.Own.Claim.Instance, traits)
        {
            Chosen = limits.Sparing,
            Effective = limits.Effective.And(compaction),
            NodeBytes = limits.IsProtected ? 0 : retention.BytesMax,
            Grace = retention.Grace,
            IdWindow = retention.MessageIdWindow,
        };

        static SeatTraits If(bool holds, SeatTraits trait) => holds ? trait : SeatTraits.None;
    }

    private KeepBounds FindCompaction(TopicId topic) =>
        latest.Find(topic)?.Compactor.Options is not { } options ? default
        : new KeepBounds(options.Keep ?? default, options.KeepBytes ?? 0) is { IsBounded: true } set
            ? set
        : SeatTerms.KeepsNothing;

    private bool IsRead(TopicId topic) => readers.ReadTopics.ContainsKey(topic)
        || groups.Workers.Any(worker => worker.Id.Topic == topic)
        || groups.All.Any(group => group.Id.Topic == topic
            && group.View.State.Owner?.Application == seats.View!.Own.Application);

    private bool HasPublished(TopicId topic) => facts.DeliveryOf(topic)?.Clock.Components.Keys
        .Any(log => seats.View!.List.Find(log.Author)?.Application == seats.View.Own.Application)
        == true;

    private bool HasOutsidePeers(TopicId topic)
    {
        if ((facts.HoldingsOf(topic)?.Copies ?? []).Any(copy => !facts.HasSeatHere(copy.Did)))
        {
            _sharedOutside[topic] = true;
        }

        return _sharedOutside.ContainsKey(topic)
            || (node.Options.HasSeatlessMembers && !facts.IsOnlyInThisDatabase(topic));
    }
}
