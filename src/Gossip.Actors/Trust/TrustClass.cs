namespace Gossip.Actors.Trust;

/// <summary>
/// Classes of scores, from the lowest; the thresholds are options. The names are those of the
/// Intercooperative Network.
/// </summary>
internal enum TrustClass
{
    Isolated,
    Known,
    Partner,
    Federated,
}
