namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// Decides the <see cref="TopicCondition"/> of one topic on this node. Readiness, health, consumer
/// groups and entities all follow its reports. Call <see cref="Judge"/> about once a second.
/// </summary>
/// <param name="hasCaughtUp">Whether the first catch-up ended in an earlier run.</param>
/// <param name="timeout">See <see cref="GossipTimeoutOptions.CatchUpTimeout"/>.</param>
/// <param name="quietSince">When that timeout begins to run.</param>
internal sealed class TopicFitness(bool hasCaughtUp, TimeSpan timeout, TimeSpan quietSince)
{
    /// <summary>
    /// How long messages may be missing before a node counts as behind. It is long enough for a
    /// pull to time out and be repeated at another peer.
    /// </summary>
    public static readonly TimeSpan BehindAfter = TimeSpan.FromSeconds(10);

    /// <summary>It runs after every start, but only the first one makes the topic unfit.</summary>
    private readonly CatchUp _catchUp = new(timeout, quietSince);

    private readonly StandstillTimer _standstill = new();

    /// <summary>A gap that is being filled has a new start each time, and so does not last.
    /// </summary>
    private Dictionary<(Dot Entry, long GapStart), TimeSpan>? _blockedSince;

    private TimeSpan? _deliveringSince;
    private TimeSpan? _uninvitedSince;
    private TimeSpan? _uncomparedSince;
    private bool _lackedPolicy;
    private bool _wasKeptOut;

    /// <summary>A node that went on without its data stays degraded until it has them.</summary>
    private bool _hasStoppedWaiting;

    private bool _hasGivenUp;

    /// <summary>
    /// Whether a first catch-up that times out ends, and is no lasting problem. That suits a topic
    /// whose missing messages soon expire, or which no consumer reads.
    /// </summary>
    public bool EndsAtTimeout { get; init; }

    /// <summary>Whether the first catch-up has ended, now or in an earlier run.</summary>
    public bool HasCaughtUp { get; private set; } = hasCaughtUp;

    /// <summary>Whether the catch-up that follows every start or join is still running.</summary>
    public bool IsCatchingUp => !_catchUp.IsDone;

    /// <summary>Whether it needs <see cref="MemberCopy.Stage"/>.</summary>
    public bool NeedsAnswers => IsCatchingUp && !_lackedPolicy;

    /// <summary>Skips the catch-up of a topic that this node has just created.</summary>
    public void SkipCatchUp()
    {
        _catchUp.End();
        HasCaughtUp = true;
    }

    public FitnessReport Judge(TopicObservation seen, TimeSpan now)
    {
        FollowDurations(seen, now);
        if (seen.CannotStore)
        {
            return new(FitnessCause.StoreFails)
            {
                IsProblem = true,
                IsFirstWait = !HasCaughtUp,
                Stage = CatchUpStage.Searching,
            };
        }

        // The policy arrives in parts, and the invitation may be in the last one.
        var isOverdue = now - _uninvitedSince >= timeout && !seen.Search.IsKeptOut;
        if (seen.LacksPolicy || isOverdue)
        {
            _hasStoppedWaiting |= isOverdue;
            return new(seen.LacksPolicy ? FitnessCause.NoPolicy : FitnessCause.NotInvited)
            {
                IsProblem = isOverdue,
                IsFirstWait = !isOverdue && !HasCaughtUp,
                IsSyncing = !isOverdue,
                Stage = StageWithoutAccess(seen),
            };
        }

        var awaited = _catchUp.IsDone ? FitnessCause.None : _catchUp.Advance(seen, now);
        var hasTimedOut =
            awaited is FitnessCause.NoAnswer or FitnessCause.Interrupted
                or FitnessCause.GapRemains;
        _hasGivenUp |= EndsAtTimeout && hasTimedOut && !HasCaughtUp;
        HasCaughtUp |= _catchUp.IsDone || _hasGivenUp;
        if (!HasCaughtUp)
        {
            var mayEndSoon = awaited == FitnessCause.NoAnswer && _catchUp.MayEndSoon(seen, now);
            _hasStoppedWaiting |= hasTimedOut && !mayEndSoon;
            return new(awaited)
            {
                IsProblem = _hasStoppedWaiting || awaited == FitnessCause.KeptOut
                    || FindDelay(seen, now) != FitnessCause.None,
                IsFirstWait = !hasTimedOut,
                IsSyncing = !hasTimedOut,
                Stage = seen.LacksInvitation && _catchUp.Stage == CatchUpStage.Searching
                    ? StageWithoutAccess(seen)
                    : _catchUp.Stage,
            };
        }

        if (hasTimedOut)
        {
            _catchUp.End();
        }

        return JudgeCaughtUp(seen, now);
    }

    /// <summary>
    /// The stage applies to all topics of a node. One that lacks only an invitation must not keep
    /// the other new members waiting in the topics that they do share.
    /// </summary>
    private static CatchUpStage StageWithoutAccess(TopicObservation seen) =>
        seen.Members.IsEmpty || seen.Search.ExpectsMore
            ? CatchUpStage.Searching
            : CatchUpStage.Idle;

    private FitnessReport JudgeCaughtUp(TopicObservation seen, TimeSpan now)
    {
        var delay = FindDelay(seen, now);
        var isSyncing = !_catchUp.IsDone || now - _uncomparedSince < timeout
            || seen.Members.Any(m => m.IsUnfetched && m.LacksSince is not null);
        var isConfirmed = !isSyncing && _uncomparedSince is null
            && (!seen.Members.IsEmpty || seen.SiblingStage == SiblingStage.Done);
        _hasGivenUp &= !isConfirmed;
        return new(delay)
        {
            IsProblem = delay != FitnessCause.None,
            IsSyncing = isSyncing,
            IsConfirmed = isConfirmed,
            HasGivenUp = _hasGivenUp,
        };
    }

    private FitnessCause FindDelay(TopicObservation seen, TimeSpan now)
    {
        var longAgo = now - BehindAfter;
        var isLagging = _deliveringSince <= longAgo || _standstill.Duration >= BehindAfter
            || seen.MembersAndSeats.Any(m => m.LacksSince <= longAgo);

        // A gap that retention has left is given up after a search, without an operator.
        var isBlocked = _blockedSince?.Any(wait =>
            wait.Value <= longAgo - (wait.Key.GapStart > 0 ? seen.GapSearchTime : default)) == true;
        return isLagging ? FitnessCause.Lagging
            : isBlocked ? FitnessCause.Blocked
            : FitnessCause.None;
    }

    private void FollowDurations(TopicObservation seen, TimeSpan now)
    {
        // A silent node that is restarted needs the usual time to answer.
        if ((_lackedPolicy && !seen.LacksPolicy) || (_wasKeptOut && !seen.Search.IsKeptOut))
        {
            _catchUp.RestartTimeout(now);
            _uninvitedSince = null;
        }

        _standstill.Update(seen, now);
        (_lackedPolicy, _wasKeptOut) = (seen.LacksPolicy, seen.Search.IsKeptOut);
        _deliveringSince = seen.IsDelivering ? _deliveringSince ?? now : null;
        _uninvitedSince = seen.LacksPolicy || seen.LacksInvitation ? _uninvitedSince ?? now : null;
        _uncomparedSince = seen.Members.Any(m => m.IsUnfetched) ? _uncomparedSince ?? now : null;
        _blockedSince = seen.Blocked.IsEmpty ? null : seen.Blocked
            .Select(blocked => (blocked.Entry, blocked.GapStart))
            .ToDictionary(wait => wait, wait => _blockedSince?.GetValueOrDefault(wait, now) ?? now);
    }
}
