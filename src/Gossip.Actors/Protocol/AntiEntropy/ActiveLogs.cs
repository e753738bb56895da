using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Tracks the logs of a topic that changed lately, so that a round in a busy topic need not visit
/// the others. Nodes do not agree on this set. They mostly have the same one, because they receive
/// the same entries, and a round between nodes with different sets compares all logs.
/// </summary>
internal sealed class ActiveLogs
{
    /// <summary>More logs than a cluster has writers. Each costs some hashes in a round.</summary>
    public const int CountMax = 64;

    /// <summary>Much longer than an entry needs to reach all nodes.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Dictionary<LogId, TimeSpan> _changedAt = [];
    private TimeSpan _crowdedUntil;
    private ActiveLogSummary? _summary;

    public void NoteChange(LogId log, TimeSpan now)
    {
        _summary = null;
        _changedAt[log] = now;
        if (_changedAt.Count > CountMax && !RemoveQuiet(now))
        {
            _changedAt.Clear();
            _crowdedUntil = now + Period;
        }
    }

    /// <summary>Returns null while too many logs are active.</summary>
    /// <param name="rows">The digests of all logs.</param>
    /// <param name="elements">Their elements, which are the same again afterwards.</param>
    /// <param name="now">The monotonic time.</param>
    public ActiveLogSummary? Summarize(
        IReadOnlyDictionary<LogId, LogDigest> rows, MerkleSet elements, TimeSpan now)
    {
        if (now < _crowdedUntil)
        {
            return null;
        }

        if (RemoveQuiet(now) || _summary is null)
        {
            var active = _changedAt.Keys.Where(rows.ContainsKey)
                .ToImmutableSortedDictionary(log => log, log => rows[log]);
            var others = elements.RootWithout([.. active.Values.Select(row => row.Element)]);
            _summary = new(active, HashOf(others, [.. active.Keys]));
        }

        return _summary;
    }

    private static UInt128 HashOf(UInt128 othersRoot, LogId[] active)
    {
        const int RootBytes = 16;
        Span<byte> bytes = new byte[RootBytes + (active.Length * LogId.Bytes)];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, othersRoot);
        foreach (var (i, log) in active.Index())
        {
            log.Write(bytes[(RootBytes + (i * LogId.Bytes))..]);
        }

        return Hash.Of("gossip/quiet-root/1", bytes).Prefix;
    }

    /// <summary>Returns whether any log was removed.</summary>
    private bool RemoveQuiet(TimeSpan now)
    {
        var before = _changedAt.Count;
        foreach (var (log, changedAt) in _changedAt)
        {
            if (now - changedAt >= Period)
            {
                _changedAt.Remove(log);
            }
        }

        return _changedAt.Count < before;
    }
}

/// <summary>A topic's active logs, and one hash for the rest.</summary>
/// <param name="Digests">Those of the active logs.</param>
/// <param name="QuietRoot">
/// Covers the digests of all other logs, and the names of the active ones. Two nodes with the same
/// value can differ only in the active logs, and can refer to those by number.
/// </param>
internal sealed record ActiveLogSummary(
    ImmutableSortedDictionary<LogId, LogDigest> Digests, UInt128 QuietRoot);
