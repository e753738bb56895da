using System.Collections.Immutable;

namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>What <see cref="TopicConditions"/> keeps for one topic, under its lock.</summary>
internal sealed class TrackedTopic(TopicRef topic, TopicFitness fitness)
{
    public TopicRef Topic => topic;

    public TopicFitness Fitness => fitness;

    /// <summary>When this process began to follow the topic.</summary>
    public TimeSpan Since { get; init; }

    public FitnessReport Report { get; set; }

    public ReadinessRole Role { get; set; }

    /// <summary>The mark that the store has.</summary>
    public CatchUpMark StoredMark { get; set; }

    /// <summary>
    /// Whether the topic had caught up in an earlier run of this seat. Unlike those of a new topic,
    /// its readers are told what retention has deleted meanwhile.
    /// </summary>
    public bool RepeatsCatchUp { get; init; }

    /// <summary>If so, the node cannot tell for how long the topic has been unattended.</summary>
    public bool IsInherited { get; init; }

    /// <summary>The cause that was logged last, so that each is logged once.</summary>
    public FitnessCause LoggedCause { get; set; }

    /// <summary>Since when the topic has had any cause, or null if it has none.</summary>
    public TimeSpan? WaitingSince { get; set; }

    public ImmutableHashSet<string> EntityClasses { get; set; } = [];

    /// <summary>Is set in a topic of requests whose responder began before readiness.</summary>
    public ResponderStart? Responder { get; set; }

    public bool AwaitsCallers => Responder is { IsWaiting: true };

    /// <summary>Whether members must be asked if they have the topic.</summary>
    public bool NeedsAnswers => fitness.NeedsAnswers || AwaitsCallers;

    public bool HoldsReadiness => Role == ReadinessRole.Holds;

    /// <summary>Whether the condition is a problem, and not a reason for being unready.</summary>
    public bool NeedsAttention => Report.IsProblem && !HoldsReadiness;

    /// <summary>Whether the catch-up is likely to end with the next answers of members.</summary>
    public bool ExpectsAnswers =>
        AwaitsCallers || (fitness.IsCatchingUp && Report is { IsSyncing: true, IsProblem: false });

    /// <summary>
    /// What this topic contributes to the stage that the node tells its peers. A node that is ready
    /// only because of the timeout must not vouch for its copy.
    /// </summary>
    public CatchUpStage Stage =>
        HoldsReadiness || (Role == ReadinessRole.HoldsIfReceiving && Report.IsOverdue)
            ? Report.Stage
            : CatchUpStage.Established;

    public CatchUpMark Mark => fitness.HasCaughtUp || RepeatsCatchUp ? CatchUpMark.None
        : Report.Cause is FitnessCause.NoAnswer or FitnessCause.NotInvited
            || Report is { Cause: FitnessCause.NoPolicy, IsProblem: true } ? CatchUpMark.TimedOut
        : Report.Cause == FitnessCause.Receiving || StoredMark == CatchUpMark.None
            ? CatchUpMark.Unfinished
            : StoredMark;

    /// <summary>
    /// A topic that has caught up never makes the node unready again. One that only timed out does
    /// when a member answers late, because that member must not be replaced before it has sent all.
    /// </summary>
    public void UpdateRole()
    {
        if (Role == ReadinessRole.None || fitness.HasCaughtUp)
        {
            Role = ReadinessRole.None;
        }
        else if (!Report.IsFirstWait)
        {
            Role = ReadinessRole.HoldsIfReceiving;
        }
        else if (Report.Cause is FitnessCause.Receiving or FitnessCause.MembersReceiving)
        {
            Role = ReadinessRole.Holds;
        }
    }
}

/// <summary>Whether a topic's first catch-up keeps the node from being ready.</summary>
internal enum ReadinessRole
{
    None,

    /// <summary>The node was ready already, and must not flicker for a topic that is new.</summary>
    HoldsIfReceiving,
    Holds,
}

/// <summary>How a topic came to this node.</summary>
internal enum TopicOrigin
{
    /// <summary>It was in the store already.</summary>
    Stored,
    Joined,

    /// <summary>It is new to this node, but another seat of the same store has caught up.</summary>
    Inherited,

    /// <summary>This node has just created it, so no peer has more.</summary>
    Created,
}
