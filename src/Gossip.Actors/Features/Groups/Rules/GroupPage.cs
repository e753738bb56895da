using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>All entries that this node can read between two positions.</summary>
internal sealed record GroupPage(long After, long Through, ImmutableArray<GroupEntry> Entries)
{
    /// <summary>The most entries that one read asks for.</summary>
    public const int EntriesMax = 1024;

    /// <summary>The most bytes that one read asks for. Its first entry may be larger.</summary>
    public const int BytesMax = 256 * 1024;

    public long Bytes { get; } = Entries.Sum(entry => entry.Bytes);
}

/// <summary>
/// A delivered entry with its messages and their buckets. Whoever reads the store computes these,
/// so that the state machine does not have to.
/// </summary>
internal sealed class GroupEntry
{
    /// <summary>Roughly the memory that a decoded message takes beside its bytes.</summary>
    private const int MessageOverheadBytes = 200;

    /// <summary>The same for an entry, with its header.</summary>
    private const int EntryOverheadBytes = 600;

    private readonly (byte Bucket, ulong Key)[] _places;

    public GroupEntry(
        long position, LogKey log, Entry entry, ImmutableArray<Payload>? payloads = null,
        bool isKeyless = false)
    {
        (Position, Log, Entry) = (position, log, entry);
        Payloads = payloads ?? entry.PayloadsInPlace;
        _places = new (byte, ulong)[Payloads.Length];
        for (var i = 0; i < _places.Length; i++)
        {
            var place = new MessageReference(entry.Id, i);
            var hash = Buckets.HashOf(place, Payloads[i], isKeyless);
            _places[i] =
                ((byte)(hash % Buckets.Count), Buckets.HashOfOriginal(place, Payloads[i]) ?? hash);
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

    /// <summary>For that reader too: the messages that were then erased there.</summary>
    public ImmutableSortedSet<int>? Erased { get; set; }

    /// <summary>The copies of each message, by its index; null if none has any.</summary>
    public ILookup<int, MessageCopy>? Copies { get; init; }

    /// <summary>The withdrawn original of each message, by its index; null if none is a copy.
    /// </summary>
    public IReadOnlyList<WithdrawnOriginal?>? Originals { get; init; }

    /// <summary>The memory that it takes.</summary>
    public long Bytes => Entry.Size + EntryOverheadBytes + (Payloads.Length * MessageOverheadBytes);

    public int BucketOf(int index) => _places[index].Bucket;

    /// <summary>
    /// Is equal for the messages that must run one after the other: those with one partition key,
    /// and the copies of one message.
    /// </summary>
    public ulong OrderKeyOf(int index) => _places[index].Key;

    public MessageSlot SlotOf(int index) => new(Entry.Header.Seq, index);
}
