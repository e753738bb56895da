namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

/// <summary>
/// A set of elements that changes. It keeps the upper hashes of its <see cref="MerkleTree"/>, and
/// computes those anew below which something has changed.
/// </summary>
internal sealed class MerkleSet
{
    /// <summary>
    /// A subtree of up to this many elements is one array. Its nodes would take several times as
    /// much memory as the elements, and computing them again after a change takes about 17 hashes.
    /// </summary>
    private const int FlatElementsMax = 128;

    private readonly Node _root = new(0);

    /// <summary>The same as the hash of a <see cref="MerkleTree"/> of the elements.</summary>
    public UInt128 Root => _root.Hash;

    public void Add(UInt128 element) => _root.Add(element);

    public void Remove(UInt128 element) => _root.Remove(element);

    /// <summary>Returns the root that the set would have without some elements.</summary>
    public UInt128 RootWithout(UInt128[] elements)
    {
        var removed = Array.FindAll(elements, _root.Remove);
        var root = Root;
        Array.ForEach(removed, Add);
        return root;
    }

    private static UInt128 HashOf(ReadOnlySpan<UInt128> elements, int level)
    {
        if (MerkleTree.IsLeaf(level, elements.Length))
        {
            return MerkleTree.HashOfLeaf(elements);
        }

        Span<UInt128> children = stackalloc UInt128[MerkleTree.Fanout];
        for (var i = 0; i < children.Length; i++)
        {
            var count = MerkleTree.CountInChild(elements, i, level);
            children[i] = HashOf(elements[..count], level + 1);
            elements = elements[count..];
        }

        return MerkleTree.HashOfInner(children);
    }

    private sealed class Node(int level)
    {
        private UInt128? _hash;

        /// <summary>Of a flat subtree, ascending.</summary>
        private UInt128[] _elements = [];

        /// <summary>Null if this subtree is flat.</summary>
        private Node[]? _children;

        private int _count;

        public UInt128 Hash => _hash ??= _children is null
            ? HashOf(_elements, level)
            : MerkleTree.HashOfInner([.. _children.Select(child => child.Hash)]);

        private IEnumerable<UInt128> Elements =>
            _children?.SelectMany(child => child.Elements) ?? _elements;

        private bool IsFlat => _count <= FlatElementsMax || MerkleTree.IsLeaf(level, _count);

        /// <summary>Returns whether the element is new.</summary>
        public bool Add(UInt128 element)
        {
            var at = _children is null ? Array.BinarySearch(_elements, element) : 0;
            if (_children is null ? at >= 0 : !ChildOf(element).Add(element))
            {
                return false;
            }

            (_hash, _count) = (null, _count + 1);
            if (_children is null)
            {
                _elements = [.. _elements.AsSpan(..~at), element, .. _elements.AsSpan(~at)];
                SplitIfLarge();
            }

            return true;
        }

        /// <summary>Returns whether the element was there.</summary>
        public bool Remove(UInt128 element)
        {
            var at = _children is null ? Array.BinarySearch(_elements, element) : 0;
            if (_children is null ? at < 0 : !ChildOf(element).Remove(element))
            {
                return false;
            }

            (_hash, _count) = (null, _count - 1);
            if (_children is null)
            {
                _elements = [.. _elements.AsSpan(..at), .. _elements.AsSpan(at + 1)];
            }
            else if (IsFlat)
            {
                (_elements, _children) = ([.. Elements], null);
            }

            return true;
        }

        private Node ChildOf(UInt128 element) => _children![MerkleTree.ChildOf(element, level)];

        private void SplitIfLarge()
        {
            if (!IsFlat)
            {
                _children =
                    [.. Enumerable.Range(0, MerkleTree.Fanout).Select(_ => new Node(level + 1))];
                foreach (var element in _elements)
                {
                    ChildOf(element).Add(element);
                }

                _elements = [];
            }
        }
    }
}
