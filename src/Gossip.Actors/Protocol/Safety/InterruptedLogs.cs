using System.Buffers.Binary;

namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Knows the logs that were pushing early when the topic ended without a clean shutdown. A peer may
/// hold one more entry of each, and its return is no sign of a restored disk.
/// </summary>
/// <remarks>
/// The next incarnation replaces the <see cref="EarlyPushMark"/> in the store, but the entry may
/// return many starts later. So the low bits of that incarnation are a tag: a hash of the
/// interrupted incarnation and of its length. The tag no longer matches once the entry is back. It
/// only prevents a false alarm, and never lets a log be continued.
/// </remarks>
internal sealed class InterruptedLogs
{
    /// <summary>The other 40 bits stay random. Part of the stored format, as is the hash.</summary>
    private const ulong TagBits = (1 << 24) - 1;

    private readonly HashSet<LastSlot> _heads = [];

    /// <summary>The tag that no written log has yet, and that new incarnations must keep.</summary>
    private readonly ulong? _unwrittenTag;

    /// <param name="heads">The heads of this node's logs.</param>
    /// <param name="stored">The incarnation or the mark that the store has.</param>
    public InterruptedLogs(IReadOnlyList<LastSlot> heads, ulong? stored)
    {
        var writtenTags = heads.Select(head => head.Log.Incarnation & TagBits).ToHashSet();
        foreach (var logs in heads.GroupBy(head => (head.Log.Author, head.Log.Incarnation)))
        {
            var tag = TagOf(logs.Key.Incarnation, logs.Sum(head => head.Seq));
            if (writtenTags.Contains(tag))
            {
                _heads.UnionWith(logs);
            }
            else if (EarlyPushMark.IsOf(logs.First().Log, stored) || (stored & TagBits) == tag)
            {
                _heads.UnionWith(logs);
                _unwrittenTag = tag;
            }
        }
    }

    /// <summary>
    /// Whether an interruption would be forgotten if the stored incarnation or mark were replaced.
    /// That is so until a log with its tag has been written.
    /// </summary>
    public bool DependsOnStoredNumber => _unwrittenTag is not null;

    /// <summary>Whether an early push to this slot may have been lost here.</summary>
    public bool MayHavePushed(Dot dot) => _heads.Contains(new(dot.Log, dot.Seq - 1));

    /// <summary>Turns a random number into the next incarnation.</summary>
    public ulong Tag(ulong random) => _unwrittenTag is { } tag ? (random & ~TagBits) | tag : random;

    private static ulong TagOf(ulong incarnation, long slots)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, new(incarnation, (ulong)slots));
        return Hash.Of("gossip/interrupted/1", bytes).A & TagBits;
    }
}
