using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Sums up the tombstones of one log that one key signed. The fingerprint covers those before the
/// end of the log; <paramref name="Last"/> is the highest slot of all.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ErasureTally(LogId Log, Did By, ErasureFingerprint Fingerprint, long Last)
{
    /// <summary>Sums up erasures in one pass, without keeping them.</summary>
    internal static ImmutableArray<ErasureTally> Of(
        IEnumerable<Erasure> recorded, Func<LogId, long> endOf) =>
    [
        .. recorded
            .AggregateBy(
                erasure => (erasure.Dot.Log, erasure.By),
                key => new ErasureTally(key.Log, key.By, default, 0),
                (tally, erasure) => tally.With(erasure, endOf(tally.Log)))
            .Select(sum => sum.Value),
    ];

    /// <summary>Sums up the erasures of stored logs.</summary>
    internal static ImmutableArray<ErasureTally> Of(
        IEnumerable<Erasure> recorded, IEnumerable<LogRecord> logs)
    {
        var ends = logs.Where(log => log.ClosedAt is not null)
            .ToDictionary(log => log.Log, log => log.ClosedAt!.Value);
        return Of(recorded, log => ends.GetValueOrDefault(log, long.MaxValue));
    }

    internal ErasureTally With(Erasure erasure, long end) => this with
    {
        Fingerprint = erasure.Dot.Seq < end ? Fingerprint.With(erasure) : Fingerprint,
        Last = Math.Max(Last, erasure.Dot.Seq),
    };
}
