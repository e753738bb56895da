using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.SharedDatabase.Retention;

/// <summary>
/// Finds the floors that the readers of this instance have released. Each change is a write, so
/// topic actors release all that they have handled, and then nothing until deletion has caught up.
/// </summary>
internal sealed class SeatReleases(
    NodeContext node, IEntryStore store, NodeFacts facts, LatestHolds latest,
    ReplayHolds replayHolds, SharedHolds shared, TopicActorsFeature actors)
{
    /// <summary>An actor that the application has declared is attached by then.</summary>
    public static readonly TimeSpan AttachWait = TimeSpan.FromMinutes(1);

    /// <summary>
    /// After a crash, an actor continues from its last snapshot. That must be recent, because
    /// retention does not wait for an application that stays away.
    /// </summary>
    private static readonly TimeSpan SnapshotAgeMax = TimeSpan.FromHours(1);

    private readonly Dictionary<TopicId, Release> _releases = [];

    /// <param name="topic">The topic.</param>
    /// <param name="own">The terms of this seat as they are now.</param>
    /// <param name="isLatest">Whether this instance keeps the topic's latest values.</param>
    /// <param name="all">The stored terms of all seats.</param>
    /// <param name="releasesMore">Whether topic actors may be asked to save their state.</param>
    /// <param name="stop">Cancels the reads.</param>
    public async Task<ImmutableArray<SeatHold>> ListAsync(
        TopicRef topic, SeatTerms own, bool isLatest, TopicTerms all, bool releasesMore,
        CancellationToken stop)
    {
        if (isLatest)
        {
            var cover = latest.CoverOf(topic.Id);
            return [SeatHold.Of(HoldKind.Latest, cover.Components.Keys, log => cover.Get(log) + 1)];
        }

        if (!own.Has(SeatTraits.Replays))
        {
            _releases.Remove(topic.Id);
            return [];
        }

        List<SeatHold> found = [];
        var hasActors = actors.AreIn(topic.Name);
        if (hasActors || node.Now.Elapsed < AttachWait)
        {
            var stored = all.Own!.Terms?.Find(HoldKind.Actors) ?? new(HoldKind.Actors);

            // An actor that is not attached yet needs all entries after its last snapshot.
            found.Add(hasActors && releasesMore && !actors.Stored.AreAwaitedIn(topic.Name)
                ? await SaveIfDueAsync(topic, stored, own, all).ConfigureAwait(false)
                : stored);
        }

        // The hold above leaves out a parked actor, because that hold has no limit in time. After
        // the actor is resumed, it needs this one until it has caught up with the others.
        var released = found.Count > 0 ? found[0].End : 0;
        if (actors.In(topic.Id).Min(actor => actor.Now is { State: TopicActorState.Parked } now
                ? now.Position
                : actor.Position is var at && at < released ? at : (long?)null)
            is { } parked)
        {
            found.Add(new(HoldKind.Parked) { End = parked });
        }

        // This follows the snapshots, so that it has the holds for the messages which they cover.
        var clock = facts.DeliveryOf(topic.Id)?.Clock ?? VectorClock.Zero;
        foreach (var (until, first) in
            await replayHolds.ListAsync(topic.Id, store, stop).ConfigureAwait(false))
        {
            var hold = SeatHold.Of(
                HoldKind.Replay, clock.Components.Keys,
                log => first.GetValueOrDefault(log, clock.Get(log) + 1));
            found.Add(hold with { End = until });
        }

        return [.. found];
    }

    private async Task<SeatHold> SaveIfDueAsync(
        TopicRef named, SeatHold stored, SeatTerms own, TopicTerms all)
    {
        var topic = named.Id;
        if (facts.DeliveryOf(topic) is not { } delivery)
        {
            return stored;
        }

        // Actors in a busy topic are never at its end, but soon pass where it ended before.
        var release = _releases.GetValueOrDefault(topic) ?? new(delivery, default);
        var lowest = actors.All
            .Where(actor => actor.Topic == named.Name && actor.State != TopicActorState.Parked)
            .Min(actor => (long?)actor.Position) ?? long.MaxValue;
        var handled = lowest >= delivery.Position ? delivery
            : lowest >= release.Goal.Position ? release.Goal
            : null;
        _releases[topic] = release = handled is null ? release : release with { Goal = delivery };
        if (handled is null || handled.Position <= stored.End
            || !(all.Seats.Any(seat => seat.IsRunning && seat.Terms?.PurgesUpTo > stored.End)
                || (own.IsBounded && all.MayDelete && IsDue(handled))))
        {
            return stored;
        }

        Invariant.Holds(handled.Position <= lowest, "actors release only what all have handled");
        await actors.SaveAsync(topic).ConfigureAwait(false);
        _releases[topic] = release with { SavedAt = node.Now.Elapsed };
        shared.AwaitedSnapshots.TryRemove(topic, out _);
        var clock = handled.Clock;
        var hold = SeatHold.Of(HoldKind.Actors, clock.Components.Keys, log => clock.Get(log) + 1);
        return hold with { End = handled.Position };

        bool IsDue(StatusView.Delivery next)
        {
            var (age, keep) = (node.Now.Elapsed - release.SavedAt, own.Effective.Keep);
            return shared.AwaitedSnapshots.ContainsKey(topic) || age > SnapshotAgeMax
                || (keep > TimeSpan.Zero && age > keep / 4)
                || PeerCopies.SlotsOf(delivery).Any(log => !log.Value.IsEmpty
                    && stored.FloorOf(log.Key) is var floor
                    && log.Value[0].First >= floor && next.Clock.Get(log.Key) >= floor);
        }
    }

    /// <param name="Goal">What the actors will have handled next.</param>
    /// <param name="SavedAt">When they have last saved their state for a release.</param>
    private sealed record Release(StatusView.Delivery Goal, TimeSpan SavedAt);
}
