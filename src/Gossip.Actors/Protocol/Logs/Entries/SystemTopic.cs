namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Public topics that the system itself keeps, and the length of a log in them. Every node must
/// agree, so these are constants.
/// </summary>
internal static class SystemTopic
{
    /// <summary>Attestations: who trusts whom, and how much.</summary>
    public static readonly TopicName Trust = new("gossip.trust");

    /// <summary>The hashes of the command's revoked tokens, which only members share.</summary>
    public static readonly TopicName RevokedTokens = new("gossip.revoked-tokens");

    /// <summary>
    /// Entries of one log of <see cref="Trust"/>. Anyone may attest, so the room of each author is
    /// limited by seq, never by a score: all nodes admit alike.
    /// </summary>
    public const long TrustSeqMax = 4096;

    private static readonly TopicId TrustId = TopicId.OfPublic(Trust);

    /// <summary>The last slot of any log in this topic.</summary>
    public static long SeqMax(TopicId topic) => topic == TrustId ? TrustSeqMax : Dot.SeqMax;
}
