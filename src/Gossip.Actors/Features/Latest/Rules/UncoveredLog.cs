using System.Runtime.InteropServices;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>
/// The part of one log that no snapshot covers: its size, and the writes that could still win.
/// </summary>
/// <remarks>
/// A write that has lost wins after all if a snapshot voids the winner. But snapshots cover a log
/// from its beginning, so that cannot happen if the winner comes later in the same log. Usually
/// one write remains for each key, however often it is overwritten.
/// </remarks>
internal sealed class UncoveredLog(LogId id)
{
    private readonly List<(long Seq, int Bytes)> _entries = [];
    private Dictionary<string, Candidate?> _candidates = [];

    /// <summary>Every entry has its own copy of the id, and the writes share this one.</summary>
    public LogId Id => id;

    public long Bytes { get; private set; }

    public IEnumerable<KeyedWrite> Writes
    {
        get
        {
            foreach (var newest in _candidates.Values)
            {
                for (var candidate = newest; candidate is not null; candidate = candidate.Earlier)
                {
                    yield return candidate.Write;
                }
            }
        }
    }

    public void AddEntry(long seq, int bytes)
    {
        _entries.Add((seq, bytes));
        Bytes += bytes;
    }

    public KeyedWrite? FindNewest(string key) => _candidates.GetValueOrDefault(key)?.Write;

    /// <summary>Returns the memory of the writes that can no longer win.</summary>
    public long Add(KeyedWrite write)
    {
        var freed = 0L;
        ref var last =
            ref CollectionsMarshal.GetValueRefOrAddDefault(_candidates, write.Key, out _);
        while (last is not null && last.Write.Dot.Seq <= write.Dot.Seq && write.Beats(last.Write))
        {
            freed += last.Write.MemoryBytes;
            last = last.Earlier;
        }

        last = new(write, last);
        return freed;
    }

    /// <summary>Forgets all up to a slot. A snapshot either lists these writes or voids them.
    /// </summary>
    public void DropUpTo(long seq)
    {
        var kept = Writes.Where(write => write.Dot.Seq > seq).Reverse().ToList();
        _candidates = [];
        kept.ForEach(write => Add(write));
        _entries.RemoveAll(entry => entry.Seq <= seq);
        Bytes = _entries.Sum(entry => (long)entry.Bytes);
    }

    private sealed record Candidate(KeyedWrite Write, Candidate? Earlier);
}
