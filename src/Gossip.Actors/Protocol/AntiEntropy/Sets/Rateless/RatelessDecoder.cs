using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>
/// Finds the difference of two sets in the difference of their cells. A cell with a single element
/// names it; without that element, other cells have a single one.
/// </summary>
internal sealed class RatelessDecoder(SipHash hash)
{
    private readonly List<Difference> _found = [];
    private readonly Stack<int> _singles = new();
    private CodedCell[] _cells = [];
    private double _squares;
    private long _surplus;

    /// <summary>How many cells there are so far.</summary>
    public int Count { get; private set; }

    /// <summary>Every element is part of cell 0: it is empty when all are found.</summary>
    public bool IsComplete => Count > 0 && _cells[0].IsEmpty;

    /// <summary>Once all elements are found each cell is empty, if they were of two sets.</summary>
    public bool IsConsistent
    {
        get
        {
            foreach (ref readonly var cell in _cells.AsSpan(0, Count))
            {
                if (!cell.IsEmpty)
                {
                    return false;
                }
            }

            return true;
        }
    }

    public ReadOnlySpan<Difference> Found => CollectionsMarshal.AsSpan(_found);

    /// <summary>
    /// About how many elements differ, from the counts c of all cells. Cell 0 has the surplus s
    /// of one side; of d differences, cell i has the part p = 2/(i+2), so (c - s·p)² is d·p·(1-p)
    /// on average. The relative standard deviation is √(2/cells): 12.5 % after 128.
    /// </summary>
    public long Estimate => (long)Math.Max(
        Math.Abs((double)_surplus), _squares / Math.Max(1, Count - 1));

    /// <summary>Goes on with the next cells: the other side's, less those of this one.</summary>
    public void Add(ReadOnlySpan<CodedCell> cells)
    {
        var first = Count;
        Count += cells.Length;
        if (Count > _cells.Length)
        {
            Array.Resize(ref _cells, Math.Max(Count, 2 * _cells.Length));
        }

        cells.CopyTo(_cells.AsSpan(first));
        _surplus = first == 0 ? _cells[0].Count : _surplus;
        for (var i = Math.Max(1, first); i < Count; i++)
        {
            var excess = ((i + 2.0) * _cells[i].Count) - (2.0 * _surplus);
            _squares += excess * excess / (2.0 * i);
        }

        foreach (ref var difference in CollectionsMarshal.AsSpan(_found))
        {
            Remove(ref difference);
        }

        for (var i = first; i < Count; i++)
        {
            if (_cells[i].IsSingle)
            {
                _singles.Push(i);
            }
        }

        Peel();
    }

    /// <summary>No honest cells name more elements than there are cells.</summary>
    private void Peel()
    {
        while (_found.Count < Count && _singles.TryPop(out var i))
        {
            var cell = _cells[i];
            if (!cell.IsSingle || hash.Of(cell.Sum) is var hashed && !cell.IsOf(hashed))
            {
                continue; // Other elements were found in it since, or it holds several.
            }

            var difference = new Difference(cell.Sum, cell.Count < 0, new(hashed));
            Remove(ref difference);
            _found.Add(difference);
        }
    }

    /// <summary>Takes an element out of those cells that it was not taken out of yet.</summary>
    private void Remove(ref Difference difference)
    {
        var sequence = difference.Sequence;
        for (; sequence.Cell < Count; sequence.MoveNext())
        {
            ref var cell = ref _cells[sequence.Cell];
            cell.Add(difference.Element, sequence.Hash, difference.IsHere ? 1 : -1);
            if (cell.IsSingle)
            {
                _singles.Push(sequence.Cell);
            }
        }

        difference = difference with { Sequence = sequence };
    }

    /// <param name="Element">In one of the sets.</param>
    /// <param name="IsHere">In this side's set, not in the other's.</param>
    /// <param name="Sequence">Where the cells go on that it is yet to be taken out of.</param>
    public readonly record struct Difference(
        UInt128 Element, bool IsHere, CellSequence Sequence);
}
