namespace Gossip.Actors.Features.Latest;

/// <summary>Counts the memory of all latest-value topics of a node. Thread-safe.</summary>
internal sealed class LatestMemory(GossipOptions options)
{
    /// <summary>
    /// Until the next snapshot, replaced values can take twice the memory of the current ones. The
    /// rest of the heap is for the node, the application and the garbage collector.
    /// </summary>
    private const int HeapDivisor = 5;

    /// <summary>A smaller value takes little more memory than its place in a file.</summary>
    private const int OverflowBytesMin = 256;

    private readonly OverflowFiles _overflow = new(options.DataDirectory);
    private long _used;
    private long _unsettled;

    /// <summary>The bytes above which the node refuses new keys.</summary>
    public long Limit { get; } = options.Sizes.LatestMemoryMax > 0
        ? options.Sizes.LatestMemoryMax
        : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapDivisor;

    /// <summary>The memory of the current values and deletions, wherever they are kept.</summary>
    public long Used => Interlocked.Read(ref _used);

    /// <summary>
    /// A node cannot refuse what its store or its peers already have. Far above the limit, it keeps
    /// further values in files, so that it still runs and keys can be deleted.
    /// </summary>
    public ReadOnlyMemory<byte> CopyValue(ReadOnlySpan<byte> value)
    {
        var isFarAbove = Used + Interlocked.Read(ref _unsettled) > 2 * Limit;
        return (isFarAbove && value.Length >= OverflowBytesMin ? _overflow.TryAdd(value) : null)
            ?? value.ToArray();
    }

    /// <summary>The part of one topic. Its owner makes one call at a time.</summary>
    internal sealed class Share(LatestMemory memory)
    {
        private long _unsettled;

        public LatestMemory Memory => memory;

        public long Used { get; private set; }

        public void Update(long used, long unsettled)
        {
            Interlocked.Add(ref memory._used, used - Used);
            Interlocked.Add(ref memory._unsettled, unsettled - _unsettled);
            (Used, _unsettled) = (used, unsettled);
        }
    }
}
