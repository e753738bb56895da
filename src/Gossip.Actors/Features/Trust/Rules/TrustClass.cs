using Gossip.Actors.Trust;

namespace Gossip.Actors.Features.Trust.Rules;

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

internal static class TrustClasses
{
    /// <summary>Returns the class of a score; a score equal to a threshold reaches it.</summary>
    public static TrustClass ClassOf(this GossipTrustOptions options, Score score) =>
        score >= Score.Of(options.FederatedMin) ? TrustClass.Federated
        : score >= Score.Of(options.PartnerMin) ? TrustClass.Partner
        : score >= Score.Of(options.KnownMin) ? TrustClass.Known
        : TrustClass.Isolated;
}
