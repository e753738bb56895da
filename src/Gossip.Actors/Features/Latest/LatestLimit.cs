using System.Collections.Immutable;

namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Refuses this node's writes to a topic when its live data, or the memory of all latest values, is
/// at its limit. Writes that need no more room are always accepted. Thread-safe.
/// </summary>
internal sealed class LatestLimit(
    TopicName topic, LatestReader reader, LatestCompactor compactor, LatestMemory.Share share)
{
    /// <summary>
    /// A tenth of a limit remains above it for values whose size varies. Half of that memory is
    /// only for small topics, so that one full topic does not stop timers and sessions.
    /// </summary>
    private const int ReserveDivisor = 10;

    private readonly LatestMemory _memory = share.Memory;

    /// <summary>Each snapshot repeats the live data.</summary>
    public long LiveBytesMax { get; set; } = 256 * 1024 * 1024;

    /// <summary>Says why new keys are refused; null while they are accepted.</summary>
    public NodeProblem? Refusal =>
        LiveBytes > LiveBytesMax ? TooMuchData
        : _memory.Used > (IsSmall ? MemoryCeiling : _memory.Limit) ? TooMuchMemory
        : null;

    private bool IsSmall => share.Used <= _memory.Limit / ReserveDivisor;

    private long MemoryCeiling =>
        _memory.Limit + (_memory.Limit / ReserveDivisor / (IsSmall ? 1 : 2));

    private long LiveCeiling => LiveBytesMax + (LiveBytesMax / ReserveDivisor);

    private long LiveBytes => reader.Table.Bytes - compactor.OmittedBytes;

    private NodeProblem TooMuchData => new(
        NodeProblemCodes.LatestFull,
        $"Latest-value topic '{topic}' is at its limit of {LiveBytesMax} bytes of live data, so "
        + "this node refuses new keys and larger values.",
        "Delete keys, or use several topics.");

    private NodeProblem TooMuchMemory => new(
        NodeProblemCodes.LatestFull,
        $"The latest values of this node are at their limit of {_memory.Limit} bytes of memory, so "
        + $"it refuses new keys and larger values in topic '{topic}'.",
        "Give the process more memory, raise sizes.latest-memory-max, or delete keys. A deleted "
        + "key counts without its value until retention.keep-deletions has passed.");

    /// <summary>Returns options with which a publish fails with latest-full if it lacks room.
    /// </summary>
    public PublishOptions Guard(PublishOptions options) => options with { Admit = Admit };

    private void Admit(ImmutableArray<Payload> messages)
    {
        var (data, memory, hasNewKey) = (0L, 0L, false);
        foreach (var message in messages)
        {
            if (message.HeaderOf(LatestHeaders.Key) is not { } key)
            {
                continue;
            }

            var (current, content) = (reader.FindWinner(key), KeyedWrite.ContentOf(message));
            var isDeletion = LatestHeaders.IsDeletion(content);

            // The headers of a deletion can be larger than the value that it removes.
            if (!isDeletion || current is null)
            {
                hasNewKey |= !isDeletion && current is not { IsDeletion: false };
                data += Math.Max(0, KeyedWrite.SizeOf(key, content) - (current?.Bytes ?? 0));
                memory +=
                    Math.Max(0, KeyedWrite.MemoryOf(key, content) - (current?.MemoryBytes ?? 0));
            }
        }

        var refusal = (hasNewKey ? Refusal : null)
            ?? (data > 0 && LiveBytes + data > LiveCeiling ? TooMuchData : null)
            ?? (memory > 0 && _memory.Used + memory > MemoryCeiling ? TooMuchMemory : null);
        if (refusal is not null)
        {
            throw new GossipException("latest-full", $"{refusal}");
        }
    }
}
