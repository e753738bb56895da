using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>All entries that this node can read between two positions.</summary>
internal sealed record GroupPage(long After, long Through, ImmutableArray<GroupEntry> Entries)
{
    /// <summary>Roughly the memory that a message or an entry takes beside its bytes.</summary>
    private const int OverheadBytes = 200;

    /// <summary>The memory that stays in use while a bucket has a message of this page.</summary>
    public long Bytes { get; } = Entries.Sum(
        entry => entry.Entry.Size + ((entry.Payloads.Length + 1L) * OverheadBytes));
}

/// <summary>
/// A delivered entry with its messages and their buckets. Whoever reads the store computes these,
/// so that the state machine does not have to.
/// </summary>
internal sealed class GroupEntry
{
    private readonly byte[] _buckets;

    public GroupEntry(
        long position, LogKey log, Entry entry, ImmutableArray<Payload>? payloads = null,
        bool isKeyless = false)
    {
        (Position, Log, Entry) = (position, log, entry);
        Payloads = payloads ?? entry.Payloads;
        _buckets = new byte[Payloads.Length];
        for (var i = 0; i < _buckets.Length; i++)
        {
            _buckets[i] = (byte)Buckets.Of(entry.Id, i, Payloads[i], isKeyless);
        }
    }

    public long Position { get; }

    public LogKey Log { get; }

    public Entry Entry { get; }

    public ImmutableArray<Payload> Payloads { get; }

    /// <summary>Whether later entries of its log were delivered before it.</summary>
    public bool IsLate { get; init; }

    /// <summary>
    /// For the reader of the store only: its count of removals when it last saw the entry there.
    /// </summary>
    public long Removals { get; set; }

    /// <summary>The copies of each message, by its index; null if none has any.</summary>
    public ILookup<int, MessageCopy>? Copies { get; init; }

    /// <summary>The withdrawn original of each message, by its index; null if none is a copy.
    /// </summary>
    public IReadOnlyList<WithdrawnOriginal?>? Originals { get; init; }

    public int BucketOf(int index) => _buckets[index];

    public MessageSlot SlotOf(int index) => new(Entry.Header.Seq, index);
}
