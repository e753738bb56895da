namespace Gossip.Actors.Api.Packages;

/// <summary>Lets one reader of a package serve many consumers, each with its own start.</summary>
internal static class SharedReading
{
    /// <summary>
    /// Makes a reader get the copy of a withdrawn message even if it has had the original, because
    /// some of its consumers may not have had it.
    /// </summary>
    public static SubscribeOptions RepeatCopies(SubscribeOptions options) =>
        options with { RepeatsWithdrawn = true };

    /// <summary>
    /// Returns whether one cursor is known to cover all that another one covers, including the
    /// messages that the node has deleted or never had. It is false for starts that are not
    /// cursors, except that every start includes the beginning.
    /// </summary>
    public static bool Includes(ResolvedStart one, ResolvedStart other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return other.Start is { Cursor: { } others, IsFromOffset: false }
            ? one.Start.Cursor is { } own && others.Seen.Except(own.Seen).IsEmpty
            : other.Start is { Cursor: null } && other.Start.Offset == default;
    }

    /// <summary>Returns a start that leaves out all messages that either start leaves out.
    /// </summary>
    /// <remarks>
    /// Use it for two cursors of one consumer. If only one start comes from a cursor that is valid
    /// on every node, the result can cover less, but it never covers more.
    /// </remarks>
    /// <exception cref="ArgumentException">The other start has another topic or node.</exception>
    public static ResolvedStart Union(ResolvedStart one, ResolvedStart other)
    {
        one.ThrowIfForeign(other);
        var later = one.Start.Offset.IsBefore(other.Start.Offset) ? other.Start : one.Start;
        if ((one.Start.Cursor, other.Start.Cursor) is ({ } own, { } others))
        {
            later = later with { Cursor = own.Union(others) };
        }

        return one.With(later);
    }

    /// <summary>Returns a start that leaves out only messages that both starts leave out.
    /// </summary>
    /// <exception cref="ArgumentException">The other start has another topic or node.</exception>
    public static ResolvedStart Intersect(ResolvedStart one, ResolvedStart other)
    {
        one.ThrowIfForeign(other);
        var earlier = other.Start.Offset.IsBefore(one.Start.Offset) ? other.Start : one.Start;
        var both = (one.Start.Cursor, other.Start.Cursor) is ({ } own, { } others)
            ? own.Intersect(others)
            : null;
        return one.With(earlier with { Cursor = both });
    }

    /// <summary>
    /// Returns whether a reader with one start would leave out every message that a reader with
    /// another start would. Messages that the node knows as deleted or lost do not count.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static async Task<bool> CoversAsync(
        ResolvedStart one, ResolvedStart other, CancellationToken stop)
    {
        one.ThrowIfForeign(other);
        var own = await one.FindCoveredAsync(stop).ConfigureAwait(false);
        var others = await other.FindCoveredAsync(stop).ConfigureAwait(false);
        return others.Except(own).Except(one.Missing).IsEmpty;
    }
}
