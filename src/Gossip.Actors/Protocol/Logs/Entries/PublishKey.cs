using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Idempotency key of one publish of this node in one topic. A second publish under it writes
/// nothing: it returns the receipts of the first, or fails with key-conflict if its content
/// differs. Other nodes do not know the key.
/// </summary>
public readonly record struct PublishKey
{
    /// <summary>Bytes of UTF-8; a UUID or a database key fits, a document does not.</summary>
    public const int BytesMax = 256;

    /// <exception cref="FormatException">Empty, or longer than <see cref="BytesMax"/>.</exception>
    public PublishKey(string value)
    {
        Value = IsValid(value)
            ? value
            : throw new FormatException(
                $"An idempotency key must have 1 to {BytesMax} bytes of UTF-8.");
    }

    public string Value { get; }

    public static bool IsValid(string value) =>
        value.Length > 0 && IsText(value) && Encoding.UTF8.GetByteCount(value) <= BytesMax;

    /// <summary>
    /// Whether the text has no unpaired surrogate: UTF-8 cannot encode one, so that two different
    /// keys would become the same.
    /// </summary>
    internal static bool IsText(string value)
    {
        var firstSurrogate = value.AsSpan().IndexOfAnyInRange('\ud800', '\udfff');
        for (var i = firstSurrogate; i >= 0 && i < value.Length;)
        {
            if (!Rune.TryGetRuneAt(value, i, out var rune))
            {
                return false;
            }

            i += rune.Utf16SequenceLength;
        }

        return true;
    }

    public override string ToString() => Value;
}

/// <summary>
/// Location of one publish's payloads: side by side in one entry, from index
/// <paramref name="First"/> on.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredPublish(EntryId Entry, Dot Dot, int First, int Count, long Position)
{
    /// <summary>
    /// The hash of what was published under a key; a store keeps it with the key. It is null for
    /// the keys of topic actors and of release 50a6274, which never conflict and never expire.
    /// </summary>
    public Hash? Content { get; init; }

    public ImmutableArray<Receipt> Receipts => Count == 1
        ? [new(Entry, Dot, First, Position)]
        : [.. Enumerable.Range(First, Count).Select(i => new Receipt(Entry, Dot, i, Position))];
}

/// <summary>Stored record of a publish that had a key.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PublishKeyRecord(PublishKey Key, StoredPublish StoredPublish);
