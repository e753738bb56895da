using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>An entry at its place in this node's order of delivery.</summary>
public sealed record DeliveredEntry(long Position, Entry Entry)
{
    /// <inheritdoc cref="Entry.Payloads"/>
    public ImmutableArray<Payload> Payloads => SkippedPlaces == 0
        ? Entry.Payloads
        : [.. Entry.PayloadsInPlace.Where((each, i) => i < SkippedPlaces || !each.IsErased)];

    /// <summary>The reader skips so many payloads by their number, so erased ones must count.
    /// </summary>
    internal int SkippedPlaces { get; init; }

    /// <summary>Whether the payloads were erased; then there are none.</summary>
    public bool IsErased => Entry.IsErased;

    /// <summary>
    /// Whether later entries of its log were delivered before it, because no peer could serve it;
    /// or whether it is delivered again, because the revocation that withdrew it has become void.
    /// </summary>
    public bool IsLate { get; init; }

    /// <summary>
    /// Entries that retention removed before the consumer read them, here or before the end of the
    /// same page; null when there are none.
    /// </summary>
    public MissedEntries? Missed { get; init; }
}

/// <summary>
/// Entries that retention removed before a consumer read them; <paramref name="Oldest"/> is the
/// next position that is left.
/// </summary>
public sealed record MissedEntries(long Count, long Oldest)
{
    /// <summary>Marks the first entry of a page before which positions are missing.</summary>
    /// <param name="page">What was read.</param>
    /// <param name="after">The position after which it was read.</param>
    /// <param name="countOthers">
    /// Counts the positions up to this one that are missing for another reason.
    /// </param>
    internal static ImmutableArray<DeliveredEntry> Mark(
        ImmutableArray<DeliveredEntry> page, long after, Func<long, long> countOthers)
    {
        var last = page.IsEmpty ? after : page[^1].Position;
        var missing = last - after - page.Length;
        if (missing == 0 || missing - countOthers(last) is not (> 0 and var count))
        {
            return page;
        }

        var first = 0;
        while (page[first].Position == after + first + 1)
        {
            first++;
        }

        var next = page[first];
        return page.SetItem(first, next with { Missed = new(count, next.Position) });
    }
}
