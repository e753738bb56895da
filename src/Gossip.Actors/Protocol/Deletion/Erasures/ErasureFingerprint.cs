using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Identifies a set of erased entries by their number and a sum over their ids and erased messages.
/// An id covers the log and the slot, so it does not matter who signed the erasure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ErasureFingerprint(long Count, UInt128 Sum)
{
    internal static ErasureFingerprint Of(IEnumerable<Erasure> erasures) =>
        erasures.Aggregate(default(ErasureFingerprint), (all, next) => all.With(next));

    internal ErasureFingerprint With(Erasure erasure) =>
        new(Count + 1, Sum + erasure.Extent);

    internal ErasureFingerprint With(ErasureFingerprint other) =>
        new(Count + other.Count, Sum + other.Sum);

    internal ErasureFingerprint Without(Erasure erasure) =>
        new(Count - 1, Sum - erasure.Extent);
}
