namespace Gossip.Actors.Protocol;

/// <summary>Way to invite members: by hand, or also by the owner's trust in them.</summary>
public enum TopicKind
{
    /// <summary>Members are invited by hand.</summary>
    Private = 1,

    /// <summary>As private, with an automatic inviter: see <see cref="PolicyTerms.MinTrust"/>.
    /// </summary>
    TrustGated = 2,
}

/// <summary>Role of an appointed author of policy.</summary>
public enum PolicyRole
{
    /// <summary>Invites, and revokes invitations.</summary>
    Delegate = 1,

    /// <summary>
    /// Takes the owner's place, from a slot that it names: the remedy when the owner's key is lost.
    /// Until then it may do nothing else. The owner's key can always revoke it, so for a stolen
    /// owner key the remedy is a new topic.
    /// </summary>
    Successor = 2,
}

/// <summary>Settings of the whole topic; the owner's newest apply.</summary>
public sealed record PolicyTerms
{
    /// <summary>A score of 1 as it is encoded: in millionths.</summary>
    internal const int TrustUnit = 1_000_000;

    /// <summary>Largest <see cref="Keep"/> in seconds, some 2,000 years: others are not read.
    /// </summary>
    internal const long KeepSecondsMax = 1L << 36;

    public TopicKind Kind { get; init; } = TopicKind.Private;

    /// <summary>
    /// Trust score, 0 to 1, as the owner sees it, from which identities are invited automatically;
    /// below it, they are revoked again. Kept in millionths.
    /// </summary>
    public double MinTrust { get; init; }

    /// <summary>Age up to which entries are kept; zero: for ever. A node's floor decides.</summary>
    public TimeSpan Keep { get; init; }

    /// <summary>Bytes of entries that a node keeps; 0: all.</summary>
    public long KeepBytes { get; init; }

    /// <summary>Between which nodes the topic is shared, its policy included.</summary>
    public TopicScope Scope { get; init; }
}
