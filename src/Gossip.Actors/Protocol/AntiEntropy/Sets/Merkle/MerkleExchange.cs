namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

/// <summary>
/// One side of a walk through two Merkle trees. Where they differ, a side shows the hashes below an
/// inner node, and the elements of a leaf; the other answers with those elements that it lacks.
/// </summary>
internal sealed class MerkleExchange(ElementSet own, double fullThreshold, int bucketLevel)
    : Exchange(own)
{
    /// <summary>The hash of the root.</summary>
    private const byte Root = 1;

    /// <summary>Lacked elements, nodes in ascending order, and what comes next.</summary>
    private const byte Nodes = 2;

    /// <summary>Added to the level of a node whose elements follow, not the hashes below.</summary>
    private const byte Leaf = 0x80;

    // What comes next, in the place of a level.
    private const byte Answer = 0xfd;
    private const byte More = 0xfe;
    private const byte Nothing = 0xff;

    /// <summary>A level, a prefix, a count, and the largest leaf.</summary>
    private const int NodeBytesMax = 1 + 16 + 2 + (16 * MerkleTree.BucketElementsMax);

    /// <summary>They take half of a message; the rest is for nodes.</summary>
    private const int LackedPerMessage = MessageBytesMax / 2 / 16;

    private readonly MerkleTree _tree = MerkleTree.Of(own, bucketLevel);
    private readonly DirtyNodes _dirty = new(bucketLevel);

    /// <summary>Own nodes that differ, and that the other side has yet to see.</summary>
    private readonly Queue<MerkleTree> _differing = new();

    /// <summary>Elements that this side lacks, and has yet to say so.</summary>
    private readonly Queue<UInt128> _lacked = new();

    /// <summary>The last node that was shown to this side: each is shown once.</summary>
    private (int Level, UInt128 Prefix) _last = (-1, 0);

    public override ReconciliationStep Begin() =>
        new(new MessageWriter(Root).UInt128(_tree.Hash).Message);

    protected override ReconciliationStep Take(byte kind, ref MessageReader message)
    {
        byte? next = kind switch
        {
            Root => TakeRoot(message.UInt128()),
            Nodes => TakeNodes(ref message),
            _ => null,
        };
        if (next is null)
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        var estimate = _dirty.Estimate;
        if (estimate > fullThreshold * Own.Count)
        {
            return GiveUp(GiveUpReason.ManyDifferences, estimate);
        }

        return next == Nothing ? Found() : WriteNodes(isOtherDone: next == Answer);
    }

    private byte TakeRoot(UInt128 hash)
    {
        Compare(_tree, hash);
        return Answer;
    }

    /// <summary>Returns what comes next; null if no honest side sends this.</summary>
    private byte? TakeNodes(ref MessageReader message)
    {
        for (var lacked = message.Count(16); lacked > 0; lacked--)
        {
            var element = message.UInt128();
            if (!Own.Contains(element))
            {
                return null;
            }

            OnlyHere.Add(element);
        }

        while (message.Length > 0)
        {
            var head = message.Byte();
            if (head >= Answer)
            {
                return head;
            }

            var level = head & ~Leaf;
            if (Find(level, ReadPrefix(level, ref message)) is not { } node)
            {
                return null;
            }

            if (head < Leaf)
            {
                CompareChildren(node, ref message);
            }
            else
            {
                CompareElements(node.Elements, ref message);
            }
        }

        return null;
    }

    /// <summary>
    /// The own node of that place; null if it was shown before, or if this side never showed the
    /// hashes above it.
    /// </summary>
    private MerkleTree? Find(int level, UInt128 prefix)
    {
        if ((level, prefix).CompareTo(_last) <= 0)
        {
            return null;
        }

        _last = (level, prefix);
        var node = _tree;
        while (node is not null && node.Level < level)
        {
            node = node.Children?[MerkleTree.ChildOf(prefix, node.Level)];
        }

        return node?.Prefix == prefix ? node : null;
    }

    private void CompareChildren(MerkleTree node, ref MessageReader message)
    {
        var present = message.Byte() | (message.Byte() << 8);
        var children = node.Children ?? node.Split();
        for (var i = 0; i < MerkleTree.Fanout; i++)
        {
            Compare(children[i], (present & (1 << i)) != 0 ? message.UInt128() : 0);
        }
    }

    private void Compare(MerkleTree node, UInt128 hash)
    {
        if (node.Hash == hash)
        {
            return;
        }

        _dirty.Add(node.Level);
        if (hash == 0)
        {
            OnlyHere.AddRange(node.Elements);
        }
        else
        {
            _differing.Enqueue(node);
        }
    }

    /// <summary>Both lists are ascending.</summary>
    private void CompareElements(ReadOnlySpan<UInt128> here, ref MessageReader message)
    {
        for (var count = message.Count(16); count > 0; count--)
        {
            var there = message.UInt128();
            while (here is [var first, ..] && first < there)
            {
                OnlyHere.Add(first);
                here = here[1..];
            }

            if (here is [var same, ..] && same == there)
            {
                here = here[1..];
            }
            else
            {
                _lacked.Enqueue(there);
            }
        }

        OnlyHere.AddRange(here);
    }

    private ReconciliationStep WriteNodes(bool isOtherDone)
    {
        var writer = new MessageWriter(Nodes);
        var lacked = Math.Min(_lacked.Count, LackedPerMessage);
        writer.Varint((ulong)lacked);
        for (; lacked > 0; lacked--)
        {
            writer.UInt128(_lacked.Dequeue());
        }

        var isAnswered = false;
        while (_differing.Count > 0 && writer.Length + NodeBytesMax < MessageBytesMax)
        {
            var node = _differing.Dequeue();
            Write(node, writer);
            isAnswered |= node.Elements.Length > 0;
        }

        if (_differing.Count + _lacked.Count > 0)
        {
            return new(writer.Byte(More).Message);
        }

        return isAnswered || !isOtherDone
            ? new(writer.Byte(Answer).Message)
            : Found(writer.Byte(Nothing).Message);
    }

    private static void Write(MerkleTree node, MessageWriter writer)
    {
        writer.Byte((byte)(node.Level | (node.Children is null ? Leaf : 0)));
        WritePrefix(node, writer);
        if (node.Children is null)
        {
            writer.Varint((ulong)node.Elements.Length);
            foreach (var element in node.Elements)
            {
                writer.UInt128(element);
            }

            return;
        }

        var present = 0;
        for (var i = 0; i < MerkleTree.Fanout; i++)
        {
            present |= node.Children[i].Hash != 0 ? 1 << i : 0;
        }

        writer.Byte((byte)present).Byte((byte)(present >> 8));
        foreach (var child in node.Children)
        {
            if (child.Hash != 0)
            {
                writer.UInt128(child.Hash);
            }
        }
    }

    /// <summary>As many bytes as have bits of the prefix, the first ones first.</summary>
    private static void WritePrefix(MerkleTree node, MessageWriter writer)
    {
        for (var bits = 0; bits < 4 * node.Level; bits += 8)
        {
            writer.Byte((byte)(node.Prefix >> (120 - bits)));
        }
    }

    private static UInt128 ReadPrefix(int level, ref MessageReader message)
    {
        UInt128 prefix = 0;
        for (var bits = 0; bits < 4 * level; bits += 8)
        {
            prefix |= (UInt128)message.Byte() << (120 - bits);
        }

        return prefix;
    }
}
