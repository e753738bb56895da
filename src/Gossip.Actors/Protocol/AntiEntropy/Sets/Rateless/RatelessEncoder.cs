namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>Codes a set as cells, block after block. There is no last one.</summary>
internal sealed class RatelessEncoder
{
    /// <summary>They and their cells fit into the fastest cache.</summary>
    private const int BatchElements = 256;

    private readonly ElementSet _set;
    private readonly CellSequence[] _sequences;

    public RatelessEncoder(ElementSet set, SipHash hash)
    {
        _set = set;
        _sequences = new CellSequence[set.Count];
        var elements = set.Elements;
        for (var i = 0; i < elements.Length; i++)
        {
            _sequences[i] = new(hash.Of(elements[i]));
        }
    }

    /// <summary>How many cells there were so far.</summary>
    public int Count { get; private set; }

    public CodedCell[] Next(int count)
    {
        var cells = new CodedCell[count];
        var (first, end) = (Count, Count + count);
        var elements = _set.Elements;
        Span<int> batch = stackalloc int[BatchElements];
        for (var i = 0; i < elements.Length;)
        {
            var left = 0;
            for (; i < elements.Length && left < batch.Length; i++)
            {
                batch[left] = i;
                left += _sequences[i].Cell < end ? 1 : 0;
            }

            while (left > 0)
            {
                left = AddOnce(batch[..left], elements, cells, first);
            }
        }

        Count = end;
        return cells;
    }

    /// <summary>
    /// Adds each element of a batch to its next cell, and keeps those that are part of a later one
    /// too. The steps of one element wait for each other, those of several do not: the processor
    /// overlaps them, which takes less than half of the time.
    /// </summary>
    private int AddOnce(
        Span<int> batch, ReadOnlySpan<UInt128> elements, CodedCell[] cells, int first)
    {
        var left = 0;
        foreach (var i in batch)
        {
            ref var sequence = ref _sequences[i];
            cells[sequence.Cell - first].Add(elements[i], sequence.Hash, 1);
            sequence.MoveNext();
            batch[left] = i;
            left += sequence.Cell - first < cells.Length ? 1 : 0;
        }

        return left;
    }

    /// <summary>Adds the elements that have one of these hashes.</summary>
    public void Find(HashSet<ulong> hashes, List<UInt128> found)
    {
        for (var i = 0; i < _sequences.Length; i++)
        {
            if (hashes.Contains(_sequences[i].Hash))
            {
                found.Add(_set.Elements[i]);
            }
        }
    }
}
