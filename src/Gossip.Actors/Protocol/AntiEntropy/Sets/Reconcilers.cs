namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>The methods there are. A new one is a line here.</summary>
internal static class Reconcilers
{
    public static IReadOnlyList<IReconciler> All { get; } =
    [
        new BloomReconciler(),
        new MerkleReconciler(),
        new RatelessReconciler(),
    ];

    private static readonly IReconciler[] Variants =
        [.. All, .. MerkleReconciler.Depths.Select(depth => new MerkleReconciler(depth))];

    /// <summary>The method that a peer has named; null if this build does not know it.</summary>
    public static IReconciler? Find(string wireName) =>
        Array.Find(Variants, method => method.WireName == wireName);
}
