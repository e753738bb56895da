namespace Gossip.Actors.Protocol;

/// <summary>
/// The limits that replace a node's own in a topic of a shared store. They delete an entry only if
/// the limits of every seat that counts would delete it.
/// </summary>
internal sealed record SharedLimits
{
    /// <summary>Deletes nothing.</summary>
    public static SharedLimits None { get; } = new() { NodeGrace = TimeSpan.MaxValue };

    /// <summary>The limits that do not wait for peers.</summary>
    public KeepBounds Unconditional { get; init; }

    /// <summary>The limits that spare the database's own entries until a peer holds them.</summary>
    public KeepBounds Sparing { get; init; }

    /// <summary>Whether there is a peer outside the database to wait for.</summary>
    public bool AwaitsCopies { get; init; }

    /// <summary>The age up to which the quotas of the topic spare an entry.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>The same for this node's quota of all topics.</summary>
    public TimeSpan NodeGrace { get; init; }

    public bool DeletesExpired { get; init; }

    public bool DeletesIdleLogs { get; init; }

    public bool IsBounded => Sparing.IsBounded || DeletesExpired;

    /// <param name="own">The terms of this node's seat, whether it counts or not.</param>
    /// <param name="counted">The seats that count. All of them have terms.</param>
    public static SharedLimits Of(TopicSeat own, IReadOnlyList<TopicSeat> counted)
    {
        var all = counted.Select(seat => seat.Terms!).ToList();
        var awaitsCopies = all.Exists(terms => terms.Has(SeatTraits.HasOutsidePeers));
        var isAlone = counted.All(seat => seat.Application == own.Application);
        var (sparing, sparingGrace) = FindLongest([.. all.Select(t => Cap(t, t.Effective))]);
        var (unconditional, grace) = FindLongest([.. all.Select(t => Cap(t, t.Unconditional))]);
        return new()
        {
            Unconditional = unconditional,
            Sparing = sparing,
            AwaitsCopies = awaitsCopies,
            Grace = all.Select(terms => terms.Grace).Append(sparingGrace).Append(grace).Max(),
            NodeGrace = counted.Max(FindNodeGrace),
            DeletesExpired = all.TrueForAll(
                terms => terms.Has(SeatTraits.DeletesExpired) && !terms.Has(SeatTraits.Replays)),
            DeletesIdleLogs = all.TrueForAll(terms =>
                terms.Has(SeatTraits.DeletesIdleLogs) && terms.Find(HoldKind.Latest) is null),
        };

        // Which entries a quota of all topics selects depends on the application's other topics.
        // But no application keeps more than that quota of one topic.
        KeepBounds Cap(SeatTerms terms, KeepBounds bounds) =>
            isAlone ? bounds : bounds.And(new(default, terms.NodeBytes));

        TimeSpan FindNodeGrace(TopicSeat seat)
        {
            var terms = seat.Terms!;
            var keep = (awaitsCopies ? terms.Unconditional : terms.Effective).Keep;
            return seat.Application == own.Application && terms.NodeBytes > 0
                    && terms.NodeBytes <= own.Terms!.NodeBytes ? terms.Grace
                : keep > TimeSpan.Zero ? keep
                : TimeSpan.MaxValue;
        }
    }

    /// <summary>
    /// If some have only an age limit, the quota of the others applies to the entries beyond that
    /// age. Otherwise an age limit beside a quota would keep everything.
    /// </summary>
    private static (KeepBounds Bounds, TimeSpan Grace) FindLongest(KeepBounds[] all)
    {
        if (!Array.TrueForAll(all, bounds => bounds.IsBounded))
        {
            return default;
        }

        var keep = Array.TrueForAll(all, bounds => bounds.Keep > TimeSpan.Zero)
            ? all.Max(bounds => bounds.Keep)
            : default;
        var bytes = all.Max(bounds => bounds.Bytes);
        var grace = all.Max(bounds => bytes > 0 && bounds.Bytes == 0 ? bounds.Keep : default);
        return (new(keep, bytes), grace);
    }
}
