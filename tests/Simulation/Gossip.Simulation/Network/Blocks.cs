namespace Gossip.Simulation;

/// <summary>Something that keeps frames from going some ways, until it is lifted.</summary>
internal sealed class Block(IReadOnlyList<(int From, int To)> ways)
{
    public IReadOnlyList<(int From, int To)> Ways => ways;

    public bool IsLifted { get; set; }
}

/// <summary>Which ways are closed? Blocks may overlap: a way is open when none is left.</summary>
internal sealed class Blocks(int nodes)
{
    private int[] _closed = []; // Most runs of many nodes close none.

    public bool IsBlocked(int from, int to) =>
        _closed.Length > 0 && _closed[(from * nodes) + to] > 0;

    public Block Add(IReadOnlyList<(int From, int To)> ways)
    {
        _closed = _closed.Length > 0 ? _closed : new int[nodes * nodes];
        foreach (var (from, to) in ways)
        {
            _closed[(from * nodes) + to]++;
        }

        return new(ways);
    }

    public void Lift(Block block)
    {
        if (!block.IsLifted)
        {
            block.IsLifted = true;
            foreach (var (from, to) in block.Ways)
            {
                _closed[(from * nodes) + to]--;
            }
        }
    }
}
