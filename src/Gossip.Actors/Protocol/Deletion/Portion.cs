namespace Gossip.Actors.Protocol.Deletion;

/// <summary>What retention deletes in one step: an entry, or a whole segment.</summary>
/// <param name="Floor">The floor that deletes it.</param>
/// <param name="Entries">The number of its entries.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Age">The age of its youngest entry.</param>
internal readonly record struct Portion(long Floor, long Entries, long Bytes, PortionAge Age)
{
    /// <summary>The work of deleting it, in entries.</summary>
    public long Cost { get; init; } = Entries;

    /// <summary>The highest position of its entries, if the store dates them.</summary>
    public long Position { get; init; } = long.MaxValue;
}

/// <summary>The age of a <see cref="Portion"/> during one sweep.</summary>
/// <param name="ForExpiry">The milliseconds that are compared with <c>keep</c>.</param>
/// <param name="ForGrace">The milliseconds since it arrived at this node.</param>
/// <param name="Order">A time in Unix milliseconds. Quotas delete the lowest first.</param>
internal readonly record struct PortionAge(long ForExpiry, long ForGrace, long Order)
{
    public static PortionAge Youngest(PortionAge one, PortionAge other) => new(
        Math.Min(one.ForExpiry, other.ForExpiry),
        Math.Min(one.ForGrace, other.ForGrace),
        Math.Max(one.Order, other.Order));
}

/// <summary>The time of a sweep, and how far back the wall clock can be trusted.</summary>
/// <param name="Now">The reading of the clocks.</param>
/// <param name="Trusted">In milliseconds. No longer stay on this node counts as age.</param>
/// <param name="HasJumped">Whether the wall clock has jumped while this process ran.</param>
internal readonly record struct SweepClock(ClockReading Now, long Trusted, bool HasJumped)
{
    public bool IsBelieved => Trusted == long.MaxValue;

    /// <inheritdoc cref="Signal.StorageMeasured.ActorPosition"/>
    public long? ActorPosition { get; init; }

    /// <summary>
    /// The oldest entries that a new node copies are always about to expire. A topic actor would be
    /// parked if they did so before it reached them, so until then only their stay here counts.
    /// </summary>
    public PortionAge AgeOf(DatedEntry entry)
    {
        var stay = Now.UnixMilliseconds - entry.Arrived;
        var certain = Math.Min(stay, Trusted);
        return new(
            entry.Position > ActorPosition ? certain : certain + entry.AgeAtArrival.ForExpiry,
            HasJumped ? certain : stay,
            entry.Arrived - entry.AgeAtArrival.ForOrder);
    }
}
