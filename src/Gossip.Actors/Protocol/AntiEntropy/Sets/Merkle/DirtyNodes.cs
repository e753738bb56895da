namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

/// <summary>
/// Estimates how many elements differ from how many nodes of a level do. Several differences may
/// share a node: of B nodes with f·B dirty ones, about -B·ln(1 - f) elements differ.
/// </summary>
internal sealed class DirtyNodes(int bucketLevel)
{
    /// <summary>The 16 nodes above say too little.</summary>
    private const int LevelMin = 2;

    /// <summary>Above it a level is as good as full: the next one tells more.</summary>
    private const double UsefulPart = 0.9;

    private readonly int[] _dirty = new int[bucketLevel + 1];

    public long Estimate
    {
        get
        {
            var estimate = 0.0;
            for (var level = LevelMin; level < _dirty.Length; level++)
            {
                var nodes = Math.Pow(MerkleTree.Fanout, level);
                var part = _dirty[level] / nodes;
                if (part <= UsefulPart || level == bucketLevel)
                {
                    estimate = Math.Max(estimate, -nodes * Math.Log(1 - Math.Min(part, 0.99)));
                }
            }

            return (long)estimate;
        }
    }

    public void Add(int level)
    {
        if (level < _dirty.Length)
        {
            _dirty[level]++;
        }
    }
}
