using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Fitness;

/// <summary>What a node knows about its copy of a topic at one moment.</summary>
internal sealed record TopicObservation
{
    /// <summary>The connected peers whose word counts, without <see cref="Seats"/>.</summary>
    public ImmutableArray<MemberCopy> Members { get; init; } = [];

    public MemberSearch Search { get; init; }

    /// <summary>The connected peers that nobody waits for, because their tables can be read.
    /// </summary>
    public ImmutableArray<MemberCopy> Seats { get; init; } = [];

    /// <summary>The seats whose entries come from a database, or from their successors.</summary>
    public ImmutableArray<Did> Unawaited { get; init; } = [];

    public SiblingStage SiblingStage { get; init; }

    public ImmutableArray<MemberCopy> MembersAndSeats => Members.AddRange(Seats);

    public bool CannotStore { get; init; }

    public bool LacksPolicy { get; init; }

    /// <summary>Whether the policy has arrived, and does not let this node read.</summary>
    public bool LacksInvitation { get; init; }

    /// <summary>Whether the topic has an owner, so that some peer must have it.</summary>
    public bool IsOwned { get; init; }

    /// <summary>The topic's owner; null if it has none, or the policy has not arrived.</summary>
    public Did? Owner { get; init; }

    /// <summary>Whether stored entries are still being put into causal order.</summary>
    public bool IsDelivering { get; init; }

    /// <summary>The stored entries that wait for others.</summary>
    public ImmutableArray<BlockedView> Blocked { get; init; } = [];

    /// <summary>How long it usually takes at most to give up entries that no peer has.</summary>
    public TimeSpan GapSearchTime { get; init; }

    /// <summary>The last position that was delivered.</summary>
    public long Position { get; init; }

    /// <summary>The position of the slowest entity class; null if none is behind.</summary>
    public long? EntityPosition { get; init; }
}

/// <summary>A connected member's copy of a topic, compared with this node's.</summary>
internal readonly record struct MemberCopy(Did Did)
{
    /// <summary>Null until the member has answered.</summary>
    public CatchUpStage? Stage { get; init; }

    /// <summary>When the member was found to have ended its own catch-up.</summary>
    public TimeSpan CompleteSince { get; init; }

    public bool HasTopic { get; init; }

    /// <summary>This node holds all that the member had at this time; null if unknown.</summary>
    public TimeSpan? FetchedAsOf { get; init; }

    /// <summary>Since when this node lacks entries that the member has shown.</summary>
    public TimeSpan? LacksSince { get; init; }

    /// <summary>
    /// Whether fetched entries wait for earlier ones that the member has deleted. They are
    /// delivered when another peer has sent those, or when this node has given them up.
    /// </summary>
    public bool HasDeletedAwaited { get; init; }

    public bool IsUnfetched => HasTopic && FetchedAsOf is null;

    /// <summary>Whether this node holds what the member had after its own catch-up.</summary>
    public bool IsFetchedWhole =>
        Stage is CatchUpStage.Established or CatchUpStage.Idle && FetchedAsOf >= CompleteSince;
}

/// <summary>What a node knows about members that are not connected.</summary>
internal readonly record struct MemberSearch
{
    /// <summary>Whether it has a way to find a member, or a member can find it.</summary>
    public bool MayHaveMembers { get; init; }

    /// <summary>Whether it was given an address at which nobody is connected.</summary>
    public bool HasSilentAddress { get; init; }

    /// <summary>
    /// Whether this node is empty, and a node at a bootstrap address is silent or refuses it. That
    /// node may have all the data, so no timeout makes this one ready.
    /// </summary>
    public bool IsKeptOut { get; init; }

    /// <summary>Whether the first attempt to connect to such an address is still running.</summary>
    public bool IsDialing { get; init; }

    /// <summary>Whether members that dial it may not have tried again since its start.</summary>
    public bool HasJustStarted { get; init; }

    /// <summary>Whether it has a reason to expect that further members will connect.</summary>
    public bool ExpectsMore { get; init; }
}
