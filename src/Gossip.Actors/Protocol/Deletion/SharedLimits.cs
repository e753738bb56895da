namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// The limits that replace a node's own in a topic of a shared store. They delete an entry only if
/// the limits of every seat that counts would delete it.
/// </summary>
internal sealed record SharedLimits
{
    /// <summary>Deletes nothing.</summary>
    public static SharedLimits None { get; } = new() { NodeGrace = TimeSpan.MaxValue };

    /// <summary>The limits that spare what consumers and peers need.</summary>
    public KeepBounds General { get; init; }

    /// <summary>The limits that drop unread messages, because every seat has chosen one.</summary>
    public KeepBounds Chosen { get; init; }

    /// <summary>Whether a seat keeps latest values, whose terms are part of its limits.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>Whether a seat has chosen a limit, which then is part of the general ones.
    /// </summary>
    public bool IsAnyChosen { get; init; }

    /// <summary>Whether there is a peer outside the database to wait for.</summary>
    public bool AwaitsCopies { get; init; }

    /// <summary>The age up to which the quotas of the topic spare an entry.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>The same for this node's quota of all topics.</summary>
    public TimeSpan NodeGrace { get; init; }

    public bool DeletesExpired { get; init; }

    public bool DeletesIdleLogs { get; init; }

    public bool IsBounded => General.IsBounded || DeletesExpired;

    /// <param name="own">The terms of this node's seat, whether it counts or not.</param>
    /// <param name="counted">The seats that count. All of them have terms.</param>
    public static SharedLimits Of(TopicSeat own, IReadOnlyList<TopicSeat> counted)
    {
        Invariant.Holds(own.Terms is not null, "a seat deletes only after it has stored its terms");
        Invariant.Holds(counted.Count > 0, "the limits of at least one seat count");
        var all = counted.Select(seat => seat.Terms!).ToList();
        var awaitsCopies = all.Exists(terms => terms.Has(SeatTraits.HasOutsidePeers));
        var isAlone = counted.All(seat => seat.Application == own.Application);
        var (general, grace) = FindLongest([.. all.Select(t => Cap(t, t.Effective))]);
        var (chosen, chosenGrace) = FindLongest([.. all.Select(terms => terms.Chosen)]);
        return new()
        {
            General = general,
            Chosen = chosen,
            IsAnyChosen = all.Exists(terms => terms.Chosen.IsBounded),
            IsCompacted = all.Exists(terms => terms.Find(HoldKind.Latest) is not null),
            AwaitsCopies = awaitsCopies,
            Grace = all.Select(terms => terms.Grace).Append(chosenGrace).Append(grace).Max(),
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
            var keep = terms.Effective.Keep;
            return seat.Application == own.Application && terms.NodeBytes > 0
                    && terms.NodeBytes <= own.Terms!.NodeBytes ? terms.Grace
                : keep > TimeSpan.Zero ? keep
                : TimeSpan.MaxValue;
        }
    }

    /// <inheritdoc cref="TopicRetention.Limits"/>
    public RetentionLimit[] ToLimits()
    {
        var ofAge = !IsCompacted ? DeletionCause.Age
            : General.Keep == SeatTerms.KeepsNothing.Keep ? DeletionCause.Compaction
            : DeletionCause.Quota;
        var bytes = General.Bytes == Chosen.Bytes ? 0 : General.Bytes;
        return
        [
            new(DeletionCause.Chosen, Chosen),
            new(ofAge, new(General.Keep == Chosen.Keep ? default : General.Keep, 0)),
            new(DeletionCause.Quota, new(default, bytes)),
        ];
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
