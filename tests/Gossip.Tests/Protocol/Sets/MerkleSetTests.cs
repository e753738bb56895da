using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

namespace Gossip.Tests.SetReconciliation;

public sealed class MerkleSetTests
{
    /// <summary>Few, many, and many that share their first 16 bits.</summary>
    [Theory]
    [InlineData(40, false)]
    [InlineData(6000, false)]
    [InlineData(3000, true)]
    public void The_root_is_that_of_a_tree_built_anew(int elements, bool isCrowded)
    {
        var random = new Random(1);
        UInt128[] all =
        [
            .. SetPair.Elements(random, elements)
                .Select(e => isCrowded ? (e >> 16) | ((UInt128)0xabcd << 112) : e),
        ];
        var held = new HashSet<UInt128>();
        var set = new MerkleSet();
        for (var i = 0; i < 10 * elements; i++)
        {
            // It grows, and shrinks again.
            var element = all[random.Next(elements)];
            if (random.Next(10 * elements) > i)
            {
                set.Add(element);
                held.Add(element);
            }
            else
            {
                set.Remove(element);
                held.Remove(element);
            }

            if (i % elements == 0)
            {
                Assert.Equal(MerkleTree.Of(ElementSet.Of(held)).Hash, set.Root);
            }
        }

        held.ToList().ForEach(set.Remove);
        Assert.Equal(MerkleTree.Of(ElementSet.Of([])).Hash, set.Root);
    }
}
