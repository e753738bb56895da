namespace Gossip.Actors.Packages;

/// <summary>Lets one reader of a package serve many consumers, each with its own start.</summary>
internal static class SharedReading
{
    /// <summary>
    /// Makes a reader get the copy of a withdrawn message even if it has had the original, because
    /// some of its consumers may not have had it.
    /// </summary>
    public static SubscribeOptions RepeatCopies(SubscribeOptions options) =>
        options with { RepeatsWithdrawn = true };

    /// <inheritdoc cref="ResolvedStart.Includes"/>
    public static bool Includes(ResolvedStart one, ResolvedStart other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return other.Start is { Cursor: { } others, IsFromOffset: false }
            ? one.Start.Cursor is { } own && others.Seen.Except(own.Seen).IsEmpty
            : other.Start is { Cursor: null } && other.Start.Offset == default;
    }

    /// <inheritdoc cref="ResolvedStart.Union"/>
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

    /// <inheritdoc cref="ResolvedStart.Intersect"/>
    public static ResolvedStart Intersect(ResolvedStart one, ResolvedStart other)
    {
        one.ThrowIfForeign(other);
        var earlier = other.Start.Offset.IsBefore(one.Start.Offset) ? other.Start : one.Start;
        var both = (one.Start.Cursor, other.Start.Cursor) is ({ } own, { } others)
            ? own.Intersect(others)
            : null;
        return one.With(earlier with { Cursor = both });
    }

    /// <inheritdoc cref="ResolvedStart.CoversAsync"/>
    public static async Task<bool> CoversAsync(
        ResolvedStart one, ResolvedStart other, CancellationToken stop)
    {
        one.ThrowIfForeign(other);
        var own = await one.FindCoveredAsync(stop).ConfigureAwait(false);
        var others = await other.FindCoveredAsync(stop).ConfigureAwait(false);
        return others.Except(own).Except(one.Missing).IsEmpty;
    }
}
