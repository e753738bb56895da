namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

/// <summary>
/// The two sides walk down their Merkle trees where the hashes differ, a level with each message,
/// and compare the elements of the leaves. A difference costs some hundred bytes; few differences
/// take few messages.
/// </summary>
/// <param name="depth">The number of bits that select a bucket: one of the Depths.</param>
internal sealed class MerkleReconciler(int depth = MerkleReconciler.DefaultDepth) : IReconciler
{
    public const int DefaultDepth = 4 * MerkleTree.BucketLevel;

    /// <summary>A level has four bits. More than 24 would suit only billions of logs.</summary>
    public static IReadOnlyList<int> Depths { get; } = [8, 12, 16, 20, 24];

    public string Name => "merkle";

    /// <summary>Both sides need the same tree, so the name tells the depth.</summary>
    public string WireName { get; } = depth == DefaultDepth ? "merkle" : $"merkle-{depth}";

    public IReconciliation Start(ElementSet own, UInt128 key, double fullThreshold) =>
        new MerkleExchange(own, fullThreshold, depth / 4);
}
