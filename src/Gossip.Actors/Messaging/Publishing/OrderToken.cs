using System.Globalization;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>The entries that a publisher's next message must follow; usually just one.</summary>
/// <remarks>
/// Applications store the text, so it must stay readable: items of the form ENTRY.LOG.SEQ,
/// separated by commas. The log and the number identify an entry that retention has deleted.
/// </remarks>
internal sealed class OrderToken
{
    private readonly Item[] _items;

    private OrderToken(Item[] items) => _items = items;

    /// <exception cref="FormatException">The text is not a token.</exception>
    public static OrderToken Parse(string text) =>
        new([.. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ParseItem)]);

    public bool IsCoveredBy(MessageFrontier delivered) =>
        _items.All(item => delivered.Contains(item.Log, new MessageSlot(item.Seq, 0)));

    /// <summary>
    /// Replaces each entry that a fork or a revocation has withdrawn, and that is therefore never
    /// delivered, by the last valid slot of its log.
    /// </summary>
    public OrderToken WithoutWithdrawn(StatusView.Delivery delivery) => new(
    [
        .. _items.Select(item => item with { Seq = FindLastValid(item, delivery) })
            .Where(item => item.Seq > 0),
    ]);

    /// <summary>Returns the text of a token that also stands for some receipts.</summary>
    public async Task<string> ExtendAsync(
        IEnumerable<PublishReceipt> receipts, IEntryStore store, Did self, CancellationToken stop)
    {
        var ids = receipts.Select(receipt => MessageOrigin.EntryOf(receipt.Id)).OfType<EntryId>();
        List<StoredEntry> stored = [];
        foreach (var id in ids.Union(_items.Select(item => item.Entry)))
        {
            stored.AddRange(await store.LocateAsync(id, id, 1, stop).ConfigureAwait(false));
        }

        // An entry of this node follows all that the node had delivered. The receipt of a repeated
        // message id can name an older entry, or one of another node, which implies nothing.
        var own = stored.Where(entry => entry.Dot.Log.Author == self).MaxBy(e => e.Position);

        // In a shared store, another seat's entry can lie before it without having been delivered.
        var concurrent = store is SharedStore ? ids.ToHashSet() : [];
        var needed = stored
            .Where(entry => own is null || entry.Position >= own.Position
                || concurrent.Contains(entry.Id))
            .Select(entry => new Item(entry.Id, LogKey.Of(entry.Dot.Log), entry.Dot.Seq));
        return string.Join(
            ',',
            needed.OrderByDescending(item => item.Seq).DistinctBy(item => item.Log)
                .Select(item => $"{item.Entry}.{item.Log}.{item.Seq}"));
    }

    private static long FindLastValid(Item item, StatusView.Delivery delivery) => delivery.Closures
        .Select(closure => new Dot(closure.Log, closure.Slot)).Concat(delivery.Revoked)
        .Where(end => LogKey.Of(end.Log) == item.Log)
        .Select(end => end.Seq - 1).Append(item.Seq).Min();

    private static Item ParseItem(string text) =>
        text.Split('.') is [var entry, { Length: 2 * LogKey.Bytes } log, var number]
        && EntryId.TryParse(entry, out var id)
        && UInt128.TryParse(log, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var key)
        && long.TryParse(number, CultureInfo.InvariantCulture, out var seq)
        && seq is > 0 and <= Dot.SeqMax
            ? new(id, new((ulong)(key >> 32), (uint)key), seq)
            : throw new FormatException("The text is not an order token, or it was changed.");

    private readonly record struct Item(EntryId Entry, LogKey Log, long Seq);
}
