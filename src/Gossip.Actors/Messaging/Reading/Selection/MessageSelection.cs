using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Reading.Selection;

/// <summary>
/// Decides by a policy which messages one reader gets. The reader passes every entry through it,
/// in order. Not thread-safe.
/// </summary>
/// <param name="policy">The reader's policy.</param>
/// <param name="finder">Finds copies, if the policy asks for them.</param>
/// <param name="cursor">Knows what the reader has seen; null if it keeps its own progress.</param>
/// <param name="expiry">Recognizes expired messages, if the policy hides them.</param>
internal sealed class MessageSelection(
    ReadPolicy policy, CopyFinder? finder = null, CursorReader? cursor = null,
    ExpiryCheck? expiry = null)
{
    private readonly RepeatedHeaders _headers = new();

    /// <summary>Selects without the store, which only copies and cursors need.</summary>
    public IncomingEntry Select(DeliveredEntry entry)
    {
        var mark = cursor?.Begin(entry) ?? default;
        return new(this, entry, PayloadCodec.Decode(entry.Entry, _headers))
        {
            FirstIndex = cursor?.FirstIndexOf(entry) ?? 0,
            Mark = policy.HasCursors ? mark : default,
        };
    }

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async ValueTask<IncomingEntry> SelectAsync(DeliveredEntry entry, CancellationToken stop)
    {
        var postponement = policy.HidesExpired
            ? await expiry!.PrepareAsync(entry.Entry, stop).ConfigureAwait(false)
            : 0;
        var selected = Select(entry);
        if (postponement != 0)
        {
            var redated =
                ImmutableArray.CreateRange(selected.Payloads, MessageExpiry.Postpone, postponement);
            selected = selected with { Payloads = redated };
        }

        if (policy.HasCursors)
        {
            await cursor!.RefreshAsync(entry, stop).ConfigureAwait(false);
        }

        if (policy.FindsCopies && WithdrawnCopy.MayBeIn(entry.Entry))
        {
            var originals =
                await finder!.FindOriginalsAsync(selected.Payloads, stop).ConfigureAwait(false);
            selected = selected with { Originals = originals };
        }

        return policy.FindsCopies
            && await finder!.FindAsync(entry, selected.Payloads, stop).ConfigureAwait(false)
                is { } copies
            ? selected with { Copies = copies }
            : selected;
    }

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<IncomingEntry[]> SelectAsync(
        ImmutableArray<DeliveredEntry> page, CancellationToken stop)
    {
        var selected = new IncomingEntry[page.Length];
        for (var i = 0; i < page.Length; i++)
        {
            selected[i] = await SelectAsync(page[i], stop).ConfigureAwait(false);
        }

        return selected;
    }

    public bool Includes(IncomingEntry entry, int index)
    {
        var payload = entry.Payloads[index];
        return !payload.IsErased && policy.Filter?.Matches(payload) != false
            && !(policy.HidesSnapshots && LatestHeaders.IsSnapshot(payload))
            && !(policy.HidesGroupRetries
                && payload.IsRepublishedIn(entry.Delivered.Entry.SignedHeader.Topic))
            && (entry.Copies is null || !HasSeenCopyOf(entry, index))
            && !(entry.Originals?[index] is { } original && cursor?.HasPassed(original) == true)
            && !(policy.HidesExpired && expiry!.PassesOver(payload));
    }

    private bool HasSeenCopyOf(IncomingEntry entry, int index) => entry.Copies![index].Any(copy =>
        (copy.Position, copy.Index).CompareTo((entry.Position, index)) < 0
        || cursor?.HasSeen(LogKey.Of(copy.Dot.Log), new(copy.Dot.Seq, copy.Index)) == true);
}
