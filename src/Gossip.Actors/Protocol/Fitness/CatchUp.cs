namespace Gossip.Actors.Protocol.Fitness;

/// <summary>Decides when a node that has started or joined a topic has what its members have.
/// </summary>
/// <param name="timeout">How long to wait while no member has anything for this node.</param>
/// <param name="quietSince">When that time begins to run.</param>
internal sealed class CatchUp(TimeSpan timeout, TimeSpan quietSince)
{
    /// <summary>A change of a member's stage is judged there, asked for, and judged here.</summary>
    private static readonly TimeSpan StageDelayMax = TimeSpan.FromSeconds(4);

    /// <summary>Members that have shown entries, and from which not all were fetched.</summary>
    private readonly HashSet<Did> _unfinished = [];

    private TimeSpan _quietSince = quietSince;
    private TimeSpan? _gapSince;
    private TimeSpan? _firstAnswerAt;
    private bool _hasMetSource;

    /// <summary>The position that entities must reach, once all is delivered.</summary>
    private long? _goal;

    public bool IsDone { get; private set; }

    public CatchUpStage Stage { get; private set; } = CatchUpStage.Searching;

    public void RestartTimeout(TimeSpan now) => _quietSince = now;

    public void End() => IsDone = true;

    /// <summary>
    /// Whether only the searches of other new members are missing, whose timeouts may have begun
    /// later than this one.
    /// </summary>
    public bool MayEndSoon(TopicObservation seen, TimeSpan now) =>
        !seen.Members.IsEmpty && !seen.Members.Any(IsUnanswered)
        && now - _firstAnswerAt < timeout + StageDelayMax;

    /// <summary>Returns what the catch-up waits for; none when it is done.</summary>
    public FitnessCause Advance(TopicObservation seen, TimeSpan now)
    {
        if (seen.Members.Any(member => member.Stage is not null))
        {
            _firstAnswerAt ??= now;
        }

        if (_goal is null)
        {
            var awaited = FindAwaited(seen, now);
            if (awaited != FitnessCause.None)
            {
                return awaited;
            }

            if (seen.Members.Any(member => member.HasDeletedAwaited))
            {
                _unfinished.UnionWith(
                    seen.Members.Where(m => m.HasDeletedAwaited).Select(m => m.Did));

                // Any peer can prolong the search for those entries, so the wait has a limit.
                _gapSince ??= now;
                return now - _gapSince < timeout + seen.GapSearchTime
                    ? FitnessCause.Applying
                    : FitnessCause.GapRemains;
            }

            _goal = seen.IsDelivering ? null : seen.Position;
        }

        IsDone = _goal is not null && !(seen.EntityPosition < _goal);
        return IsDone ? FitnessCause.None : FitnessCause.Applying;
    }

    private FitnessCause FindAwaited(TopicObservation seen, TimeSpan now)
    {
        var members = seen.Members;
        if (_unfinished.Count > 0)
        {
            _unfinished.ExceptWith(members.Where(HasSentAll).Select(m => m.Did));
            _unfinished.ExceptWith(seen.Unawaited);
        }

        AllowTimeForFirstRound(seen, now);
        if (members.Any(IsSending))
        {
            Stage = CatchUpStage.Receiving;
            AwaitEntries(members.Where(IsSending), now);
            return FitnessCause.Receiving;
        }

        Stage = CatchUpStage.Searching;
        if (seen.SiblingStage == SiblingStage.Asking)
        {
            return FitnessCause.Searching;
        }

        var hasSource = members.Any(m => m.Stage == CatchUpStage.Established && m.IsFetchedWhole);
        if (!hasSource && members.Any(IsPassingOn))
        {
            AwaitEntries(members.Where(IsPassingOn), now);
            return FitnessCause.MembersReceiving;
        }

        if (!hasSource && seen.Search.IsKeptOut)
        {
            return HasTimedOut(seen, now) ? FitnessCause.KeptOut : FitnessCause.Searching;
        }

        return HasTimedOut(seen, now) ? JudgeSilence(seen, hasSource) : Search(seen, hasSource);
    }

    private static bool IsSending(MemberCopy member) =>
        member.IsUnfetched && member.LacksSince is not null;

    private static bool HasSentAll(MemberCopy member) => member.IsFetchedWhole
        || member is { Stage: CatchUpStage.Searching, FetchedAsOf: not null, LacksSince: null };

    public static bool IsUnanswered(MemberCopy member) =>
        member.Stage is null || member.IsUnfetched;

    private static bool IsSettled(MemberCopy member) => member.IsFetchedWhole || !member.HasTopic;

    /// <summary>
    /// An owned topic began at its owner, so the search goes on until that one is connected. The
    /// owner need not be established: in a new cluster, it waits for this node in other topics.
    /// </summary>
    private static bool AwaitsOwner(TopicObservation seen) =>
        seen.IsOwned && !seen.Members.Any(member => member.Did == seen.Owner && member.HasTopic);

    /// <summary>
    /// A member that is new itself cannot name those that are about to dial this node, so its lack
    /// of the topic proves nothing yet.
    /// </summary>
    private static bool OthersExpectMore(TopicObservation seen) => seen.Search.HasJustStarted
        && seen.Members.Any(member => member.Stage >= CatchUpStage.Searching);

    /// <summary>Whether a member is catching up, or has just done so and has more now.</summary>
    private static bool IsPassingOn(MemberCopy member) => member.Stage switch
    {
        CatchUpStage.Receiving => member.HasTopic,
        CatchUpStage.Established => !member.IsFetchedWhole && member.LacksSince is not null,
        _ => false,
    };

    /// <summary>A node that can have no members has nobody to wait for.</summary>
    private bool HasTimedOut(TopicObservation seen, TimeSpan now) =>
        now - _quietSince >= timeout || (!seen.Search.MayHaveMembers && seen.Members.IsEmpty);

    /// <summary>
    /// A member that answers just before the timeout still needs a round to show what it has. The
    /// time is given once, so that a member that keeps reconnecting cannot prolong the wait.
    /// </summary>
    private void AllowTimeForFirstRound(TopicObservation seen, TimeSpan now)
    {
        if (!_hasMetSource && !HasTimedOut(seen, now)
            && seen.Members.Any(m => m is { Stage: CatchUpStage.Established, IsUnfetched: true }))
        {
            _hasMetSource = true;
            RestartTimeout(now);
        }
    }

    private void AwaitEntries(IEnumerable<MemberCopy> members, TimeSpan now)
    {
        _unfinished.UnionWith(members.Select(member => member.Did));
        _gapSince = null;
        RestartTimeout(now);
    }

    /// <summary>
    /// One established member vouches for the topic. Without one, the topic is new only if no node
    /// that is connected here expects anybody else.
    /// </summary>
    private FitnessCause Search(TopicObservation seen, bool hasSource)
    {
        var members = seen.Members;
        var expectsSource = seen.Search.ExpectsMore || AwaitsOwner(seen) || IsInterrupted(seen);
        if (members.IsEmpty || seen.Search.IsDialing || members.Any(IsUnanswered)
            || (!hasSource && expectsSource))
        {
            return FitnessCause.Searching;
        }

        Stage = CatchUpStage.Idle;
        var isNew = members.All(IsSettled) && !OthersExpectMore(seen);
        return hasSource || isNew ? FitnessCause.None : FitnessCause.Searching;
    }

    /// <summary>
    /// New members that have all stopped waiting begin a cluster, unless one of them knows that
    /// entries may be missing. That one stays in the stage <see cref="CatchUpStage.Searching"/>.
    /// </summary>
    private FitnessCause JudgeSilence(TopicObservation seen, bool hasSource)
    {
        if (hasSource)
        {
            return FitnessCause.None;
        }

        if (IsInterrupted(seen))
        {
            return FitnessCause.Interrupted;
        }

        if (seen.Members.Any(IsUnanswered))
        {
            return FitnessCause.NoAnswer;
        }

        Stage = CatchUpStage.Idle;
        var isCutOff = seen.Members.IsEmpty && seen.Search.HasSilentAddress;
        return !isCutOff && seen.Members.All(IsSettled) ? FitnessCause.None : FitnessCause.NoAnswer;
    }

    private bool IsInterrupted(TopicObservation seen) => _unfinished.Count > 0
        && _unfinished.Except(seen.Members.Select(member => member.Did)).Any();
}
