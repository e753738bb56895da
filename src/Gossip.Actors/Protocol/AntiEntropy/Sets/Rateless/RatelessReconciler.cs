namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>
/// Rateless set reconciliation (Yang, Gilad and Alizadeh, 2024): the initiator sends coded cells
/// until the other side can find the difference in them. About 32 bytes a difference, or 20 if the
/// elements are short, however large the sets are.
/// </summary>
internal sealed class RatelessReconciler : IReconciler
{
    public string Name => "rateless";

    public bool TakesShortElements => true;

    public IReconciliation Start(ElementSet own, UInt128 key, double fullThreshold) =>
        new RatelessExchange(own, key, fullThreshold);
}
