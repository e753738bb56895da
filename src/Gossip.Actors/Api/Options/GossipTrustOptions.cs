namespace Gossip.Actors;

/// <summary>When a node keeps the graph of attestations.</summary>
public enum TrustMode
{
    /// <summary>
    /// Once the topic of attestations is carried: because this node attests, or a person or a
    /// policy joins that topic.
    /// </summary>
    Auto,

    /// <summary>From the start.</summary>
    On,

    /// <summary>Never; the node cannot attest either.</summary>
    Off,
}

/// <summary>Thresholds of the trust classes, and when this node keeps trust data.</summary>
public sealed record GossipTrustOptions
{
    /// <summary>When to keep the graph of attestations; by default, once it is used.</summary>
    public TrustMode Enabled { get; init; } = TrustMode.Auto;

    /// <summary>
    /// The lowest score of the class Known: a weak attestation by a trusted
    /// identity.
    /// </summary>
    public double KnownMin { get; init; } = 0.1;

    /// <summary>
    /// The lowest score of the class Partner: it takes a direct attestation.
    /// </summary>
    public double PartnerMin { get; init; } = 0.4;

    /// <summary>
    /// The lowest score of the class Federated: full trust, or several attestations.
    /// </summary>
    public double FederatedMin { get; init; } = 0.7;

    internal IEnumerable<string> Refusals() => new[]
    {
        GossipLimitOptions.AtLeast("partner-min", PartnerMin, "known-min", KnownMin),
        GossipLimitOptions.AtLeast("federated-min", FederatedMin, "partner-min", PartnerMin),
    }.OfType<string>();
}
