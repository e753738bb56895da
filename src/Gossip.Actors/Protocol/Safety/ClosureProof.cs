namespace Gossip.Actors.Protocol;

/// <summary>
/// Proof, signed by the author, of where a log ends. Two headers that claim two ids for one slot,
/// by sitting in it or by naming it as <c>prev</c>, prove a fork. One header, given twice, that
/// says it is the last proves an end. Only the author can make either: ids never cover signatures,
/// so a re-encoded signature is no second entry.
/// </summary>
public sealed record ClosureProof(SignedHeader First, SignedHeader Second)
{
    /// <summary>A copy with its own bytes: a proof is kept for ever.</summary>
    internal ClosureProof Detached() =>
        IsEnd ? OfEnd(First.Compacted()) : new(First.Compacted(), Second.Compacted());

    internal static ClosureProof OfEnd(SignedHeader last) => new(last, last);

    /// <summary>The author ended the log in order.</summary>
    public bool IsEnd => First.Id == Second.Id && First.Header.IsEnd;

    /// <summary>The key rotation that ended the log, if one did.</summary>
    public KeyRotationStatement? Statement => IsEnd ? First.Header.Statement : null;

    /// <summary>
    /// The lowest slot with two claims, or the one after the end; null when nothing is proven.
    /// </summary>
    public long? Slot
    {
        get
        {
            if (IsEnd)
            {
                return First.Header.Seq + 1;
            }

            var (low, high) = First.Header.Seq <= Second.Header.Seq
                ? (First, Second)
                : (Second, First);
            if (low.Header.Log != high.Header.Log
                || low.Header.Topic != high.Header.Topic
                || low.Header.Network != high.Header.Network)
            {
                return null;
            }

            var seq = low.Header.Seq;
            return high.Header.Seq == seq && low.Id != high.Id
                ? seq > 1 && low.Header.Prev != high.Header.Prev ? seq - 1 : seq
                : high.Header.Seq == seq + 1 && high.Header.Prev != low.Id ? seq : null;
        }
    }
}

/// <summary>
/// The slot from which a log no longer counts, with its proof. Merges by minimum.
/// </summary>
public sealed record LogClosure(long Slot, ClosureProof Proof)
{
    public LogId Log => Proof.First.Header.Log;

    internal static LogClosure? Merge(LogClosure? one, LogClosure? other) =>
        one is null || other?.Slot < one.Slot ? other : one;
}
