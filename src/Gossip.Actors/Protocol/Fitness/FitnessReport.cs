namespace Gossip.Actors.Protocol.Fitness;

/// <summary>What <see cref="TopicFitness"/> concludes from an observation.</summary>
internal readonly record struct FitnessReport(FitnessCause Cause)
{
    public TopicCondition Condition => Cause switch
    {
        FitnessCause.None => TopicCondition.Current,
        FitnessCause.NoPolicy or FitnessCause.NotInvited => TopicCondition.WaitingForPolicy,
        FitnessCause.Lagging or FitnessCause.Blocked => TopicCondition.Behind,
        FitnessCause.StoreFails => TopicCondition.CannotStore,
        _ => TopicCondition.CatchingUp,
    };

    /// <summary>Whether the node has never had the whole topic, or may not read it.</summary>
    public bool IsIncomplete =>
        Condition is TopicCondition.CatchingUp or TopicCondition.WaitingForPolicy;

    /// <summary>Whether a memory topic went on without catching up, and has met no member since.
    /// </summary>
    public bool HasGivenUp { get; init; }

    /// <summary>Whether the node has had all that its members have of the topic.</summary>
    public bool HasCaughtUp => !IsIncomplete && !IsFirstWait && !HasGivenUp;

    /// <summary>Whether the first catch-up is under way, and has not timed out.</summary>
    public bool IsFirstWait { get; init; }

    /// <summary>Whether the first catch-up has timed out or is slow, and has not ended.</summary>
    public bool IsOverdue =>
        Cause == FitnessCause.NoAnswer || (IsProblem && Condition == TopicCondition.CatchingUp);

    /// <summary>Whether a decision that needs the whole topic should wait.</summary>
    public bool IsSyncing { get; init; }

    /// <summary>Whether members have, or may have, messages that are still to arrive.</summary>
    public bool IsReceiving => IsSyncing || Cause == FitnessCause.Lagging;

    /// <summary>Whether the node is receiving, or has not finished its first wait.</summary>
    public bool IsAwaitingMessages => IsReceiving || IsFirstWait;

    /// <summary>Whether a member is connected, and all that members had is held here.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Whether the condition needs attention, unlike the steps of a start.</summary>
    public bool IsProblem { get; init; }

    public CatchUpStage Stage { get; init; }
}

/// <summary>The reason for a <see cref="TopicCondition"/>.</summary>
internal enum FitnessCause
{
    None,
    NoPolicy,
    NotInvited,

    /// <summary>It waits for members to connect, or to say what they have.</summary>
    Searching,
    Receiving,

    /// <summary>Its members are still catching up themselves.</summary>
    MembersReceiving,

    /// <summary>All has arrived, but readers or entities do not have it yet.</summary>
    Applying,

    /// <summary>No member that has the topic answered in time.</summary>
    NoAnswer,

    /// <summary>See <see cref="MemberSearch.IsKeptOut"/>.</summary>
    KeptOut,

    /// <summary>The member from which it was fetching has disconnected.</summary>
    Interrupted,

    /// <summary>It is still asking peers for old entries that its members have deleted.</summary>
    GapRemains,
    Lagging,
    Blocked,
    StoreFails,
}
