using System.Collections.Immutable;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Notes that a session went on although a listener had not answered. That listener can have a
/// record with other subscriptions, which must not be lost when this record replaces it.
/// </summary>
/// <param name="Version">The version of the last record that all listeners may have.</param>
internal sealed record SessionFork(long Version)
{
    /// <summary>Keeps a record small if a client uses ever new filters.</summary>
    private const int RemovedCharactersMax = 2048;

    /// <summary>The listener of a united or raised record, whose version shows no order of writes.
    /// </summary>
    private const long NoListener = 0;

    /// <summary>What a session's cursor must cover after a merge.</summary>
    public enum CursorMerge
    {
        /// <summary>The cursor of the merged record is final.</summary>
        None,

        /// <summary>What either cursor covers.</summary>
        Union,

        /// <summary>Only what both cursors cover.</summary>
        Intersection,
    }

    /// <summary>The version of the record that the present connection resumed.</summary>
    public long Parent { get; init; }

    /// <summary>
    /// Whether the client may have been sent retained messages since. They can be older than those
    /// that it got from the other listener, which it must then get again.
    /// </summary>
    public bool HasSentValues { get; init; }

    /// <summary>The filters that the client has unsubscribed since, the newest last.</summary>
    public ImmutableArray<string> Removed { get; init; } = [];

    /// <summary>Returns the fork of a connection that has not reached every listener.</summary>
    public static SessionFork After(SessionRecord? previous, SessionRecord? resumed)
    {
        var parent = previous?.Version ?? 0;
        return resumed?.Fork is { } earlier
            ? earlier with { Parent = parent, HasSentValues = MayHaveSentValues(resumed) }
            : new(parent) { Parent = parent };
    }

    /// <summary>Returns what a replaced record has to add to the session, or null.</summary>
    /// <remarks>The result has a fork only if it has subscriptions to add.</remarks>
    public static SessionRecord? Salvage(SessionRecord loser, SessionRecord winner)
    {
        if (winner is not { Fork: { } fork, IsPersistent: true } || !loser.IsPersistent
            || loser.IsOfSameConnection(winner) || loser.Version <= fork.Version
            || loser.IsContinuedAt(fork.Parent))
        {
            return null;
        }

        // A clean start or a complete handover replaces all that came before it.
        var parent = loser.Fork?.Parent ?? loser.Connection;
        var salvaged = loser with { Fork = new(fork.Version) { Parent = parent }, Will = null };
        return FindMissing(winner.Subscriptions, fork, salvaged) is [_, ..]
            ? salvaged with { Subscriptions = [.. fork.Keep(loser.Subscriptions)] }
            : salvaged with { Fork = null };
    }

    /// <summary>
    /// Combines two salvaged records, because a client keeps only one. Returns null if the later
    /// one is enough. The cursor of the result must cover only what both of theirs cover.
    /// </summary>
    public static SessionRecord? Unite(SessionRecord earlier, SessionRecord later) =>
        earlier.Fork is null || Replaces(later, earlier)
            ? null
            : DateAfter(later, Math.Max(earlier.Version, later.Version)) with
            {
                Fork = new(earlier.Fork.Version),
                Expiry = earlier.Expiry > later.Expiry ? earlier.Expiry : later.Expiry,
                HasUsedQos2 = earlier.HasUsedQos2 || later.HasUsedQos2,
                Corrections = [.. CorrectionsOf(earlier).Union(CorrectionsOf(later))],

                // The later record does not know the earlier one's open packet ids.
                Exchanges = earlier.HasUsedQos2 ? null : later.Exchanges,
                Subscriptions = later.Fork is null
                    ? earlier.Subscriptions
                    : Combine(later.Subscriptions, [.. earlier.Subscriptions], start: null),
            };

    /// <summary>
    /// Lets a salvaged record replace a stored version, and also its deletion. The step is so large
    /// that the result does not look like a later write of the same connection.
    /// </summary>
    public static SessionRecord DateAfter(SessionRecord salvaged, long version) => salvaged with
    {
        Listener = NoListener,
        Connection = version + (2 * SessionRecord.WritesGapMax),
        Writes = 0,
        IsSettled = false,
    };

    /// <summary>Adds the subscriptions of a salvaged record to the record that is resumed.
    /// </summary>
    /// <param name="resumed">The record that is resumed.</param>
    /// <param name="salvaged">The salvaged record.</param>
    /// <param name="awaitsOthers">Whether another listener may have a third record.</param>
    /// <returns>The record, and how the salvaged cursor counts for it.</returns>
    public static (SessionRecord Record, CursorMerge Cursors) Merge(
        SessionRecord resumed, SessionRecord salvaged, bool awaitsOthers)
    {
        var exchanges = resumed.Exchanges;
        if (salvaged.Exchanges is { IsComplete: true } && exchanges is not null)
        {
            var own = exchanges.Outbound.Select(delivery => delivery.Id);
            var doubted = exchanges.Doubted.Union(PacketIds.OpenIn(salvaged).Except(own));
            exchanges = exchanges with { Doubted = [.. doubted] };
        }
        else if (exchanges is not null && salvaged.HasUsedQos2)
        {
            // The other listener's open ids are unknown, so the session leaves its block.
            exchanges = exchanges with { Salt = exchanges.Salt + 1 };
        }

        var merged = resumed with
        {
            Exchanges = exchanges,
            HasUsedQos2 = resumed.HasUsedQos2 || salvaged.HasUsedQos2,
            Corrections = [.. resumed.Corrections.Union(CorrectionsOf(salvaged))],
        };

        // A cursor also covers the messages that its own subscriptions did not want.
        var servesAll = Includes(salvaged, resumed.Subscriptions) && !MayHaveSentValues(resumed);
        if (FindMissing(resumed.Subscriptions, resumed.Fork, salvaged) is not [_, ..] missing)
        {
            return (merged, servesAll ? CursorMerge.Union : CursorMerge.None);
        }

        // A start that covers nothing still tells the next merge that the filter was made again.
        var start = awaitsOthers ? new SubscriptionStart(Cursor: "") : null;
        merged = merged.WithoutOutbound() with
        {
            Subscriptions = Combine(resumed.Subscriptions, missing, start),
            Cursor = servesAll ? salvaged.Cursor : resumed.Cursor,
        };
        return (merged, servesAll ? CursorMerge.None : CursorMerge.Intersection);
    }

    /// <summary>
    /// Returns the salvaged subscriptions whose messages a session may lack: it has not ended them,
    /// and either does not have them or has made them again.
    /// </summary>
    public static ClientSubscription[] FindMissing(
        IEnumerable<ClientSubscription> own, SessionFork? fork, SessionRecord salvaged)
    {
        var offered = salvaged.Fork is null ? [] : salvaged.Subscriptions;
        var byFilter = own.ToLookup(s => s.Filter);
        var missing = offered.Where(other => byFilter[other.Filter].All(s => IsRemade(s, other)));
        return [.. fork?.Keep(missing) ?? missing];
    }

    /// <summary>Forgets the oldest filters if there are many, which can then come back.</summary>
    public SessionFork Without(string filter)
    {
        var removed = Removed.Remove(filter).Add(filter);
        while (removed.Sum(text => text.Length) > RemovedCharactersMax)
        {
            removed = removed.RemoveAt(0);
        }

        return this with { Removed = removed };
    }

    private IEnumerable<ClientSubscription> Keep(IEnumerable<ClientSubscription> subscriptions) =>
        subscriptions.Where(subscription => !Removed.Contains(subscription.Filter));

    /// <summary>Whether a salvaged record was written in the knowledge of an earlier one.</summary>
    private static bool Replaces(SessionRecord later, SessionRecord earlier)
    {
        if (later is not { Fork.Parent: var parent, Listener: not NoListener })
        {
            return later.IsOfSameConnection(earlier);
        }

        var continuesSide = earlier.Listener != NoListener
            && (later.Listener == earlier.Listener || earlier.IsContinuedAt(parent));
        return continuesSide || parent == later.Connection;
    }

    /// <summary>Whether a subscription has skipped messages for which its twin was waiting.
    /// </summary>
    private static bool IsRemade(ClientSubscription own, ClientSubscription other) =>
        own is { Start: { } start, Qos: > 0, IsShared: false } && other.Qos > 0
        && start.Cursor != other.Start?.Cursor;

    /// <summary>
    /// A filter that both sides have keeps the later options. It gets the given start, because
    /// either side's start can cover messages for which the other side was waiting. So do all
    /// filters if a record has no room for their own starts.
    /// </summary>
    private static ImmutableArray<ClientSubscription> Combine(
        ImmutableArray<ClientSubscription> own, ClientSubscription[] missing,
        SubscriptionStart? start)
    {
        var filters = missing.Select(s => s.Filter).ToHashSet();
        var kept = own.Select(s => filters.Contains(s.Filter) ? s with { Start = start } : s);

        // The times of another listener mean nothing to the one that wrote this record.
        var added = missing.ExceptBy(own.Select(s => s.Filter), s => s.Filter)
            .Select(s => s with { MadeAt = null });
        ImmutableArray<ClientSubscription> all = [.. kept, .. added];
        return SubscriptionSections.HasRoomForStarts(all)
            ? all
            : [.. all.Select(s => s.Start is null ? s : s with { Start = start })];
    }

    /// <summary>The deliveries of a salvaged record are never repeated.</summary>
    private static ImmutableArray<string> CorrectionsOf(SessionRecord salvaged) =>
        salvaged.WithoutOutbound().Corrections;

    /// <summary>Only the last record of a connection says all that it has sent.</summary>
    private static bool MayHaveSentValues(SessionRecord record) =>
        record is not { Fork.HasSentValues: false, Exchanges.IsComplete: true };

    private static bool Includes(SessionRecord record, IEnumerable<ClientSubscription> others) =>
        !others.Select(s => (s.Filter, s.Qos))
            .Except(record.Subscriptions.Select(s => (s.Filter, s.Qos))).Any();
}
