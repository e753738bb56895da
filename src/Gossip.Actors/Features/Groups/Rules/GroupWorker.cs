namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>This node's worker in one group, from its joining until it has left.</summary>
internal sealed class GroupWorker(
    GroupId group, Did self, WorkerSettings settings, WorkQueue queue, TimeSpan joinedAt,
    bool readsSeats)
{
    /// <summary>An instance that is awaited may stop instead of answering.</summary>
    private static readonly TimeSpan ListInterval = TimeSpan.FromMilliseconds(500);

    private readonly List<CallId> _leaveCalls = [];

    /// <summary>When the present role ends, even if something is still awaited.</summary>
    private TimeSpan _deadline = joinedAt + settings.JoinTimeout + settings.Timeout;

    private bool _hasAskedForStart;

    /// <summary>The last decision for this worker alone, which the state may drop later.</summary>
    private PauseDecision? _decision;

    /// <summary>The number of the running request for the progress in other seats.</summary>
    private long? _seatRequest;
    private bool _hasReadSeats;

    /// <summary>The other nodes that can have a worker; null while any node can.</summary>
    private IReadOnlyList<Did>? _occupants;
    private TimeSpan _listAt = readsSeats ? joinedAt : TimeSpan.MaxValue;

    public WorkerSettings Settings => settings;

    public ulong Rules { get; } = settings.Rules;

    /// <summary>None while its last status waits for acknowledgements.</summary>
    public WorkerRole Role { get; private set; } = WorkerRole.Joining;

    /// <summary>Whether it leaves all buckets to others; see <see cref="Standby"/>.</summary>
    public bool IsStandingBy { get; set; }

    /// <summary>Whether it takes no messages, because it or the whole group is paused.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether it stays paused when the group is resumed.</summary>
    public bool IsPausedAlone => _decision?.IsPaused ?? settings.StartsPaused;

    /// <summary>While it is set, the others do not count this node as a worker.</summary>
    public WorkerHold? Hold { get; private set; }

    /// <summary>The role by which all workers assign the buckets.</summary>
    public WorkerRole ReportedRole => Hold is not null ? WorkerRole.None
        : Role == WorkerRole.Working && (IsStandingBy || IsPaused) ? WorkerRole.Joining
        : Role;

    public BucketClaims Claims { get; } = new(self, settings) { ChecksProgress = readsSeats };

    public WorkQueue Queue => queue;

    public StallDetector Detector { get; private set; } = new(settings, queue);

    /// <summary>Where it begins the group if that is new; null until it is found.</summary>
    public GroupStart? Start { get; set; }

    public ulong Declined { get; set; }

    /// <summary>The version that all members must see before it starts, or has left.</summary>
    public long AwaitedVersion { get; set; }

    public bool IsAwaitingAnswers =>
        (Role, Hold) is (WorkerRole.Joining, null) or (WorkerRole.None, _);

    public bool HasLeft { get; private set; }

    public void Obey(GroupPauses pauses)
    {
        _decision = pauses.Find(settings.Run) ?? _decision;
        IsPaused = IsPausedAlone || pauses.IsGroupPaused;
    }

    public void Leave(CallId call, TimeSpan deadline)
    {
        _leaveCalls.Add(call);
        if (Role is WorkerRole.Joining or WorkerRole.Working)
        {
            (Role, _deadline) = (WorkerRole.Leaving, deadline);
        }
    }

    /// <summary>
    /// The worker joins again after a hold, because workers that were held together do not know of
    /// each other.
    /// </summary>
    public void SetHold(WorkerHold? hold, long nextVersion, TimeSpan now)
    {
        (Hold, Detector) = (hold, new(settings, queue));
        if (Role is WorkerRole.Joining or WorkerRole.Working)
        {
            (Role, AwaitedVersion) = (WorkerRole.Joining, nextVersion);
            _deadline = now + settings.JoinTimeout + settings.Timeout;
        }
    }

    /// <summary>
    /// Asks for the group's state in the other seats before the worker begins, and before it takes
    /// over buckets. Their last statuses may not have reached this node.
    /// </summary>
    public void ReadSeatsIfNeeded(Func<ulong> draw, Outbox outbox)
    {
        if (readsSeats && _seatRequest is null && (!_hasReadSeats || Claims.NeedsProgressCheck))
        {
            _seatRequest = (long)draw();
            Claims.BeginProgressCheck();
            outbox.Add(new GroupEffect.ReadSeats(group, _seatRequest.Value));
        }
    }

    /// <summary>Ignores the answer to the request of an earlier worker.</summary>
    public void NoteSeatsRead(long request)
    {
        if (request == _seatRequest)
        {
            (_seatRequest, _hasReadSeats) = (null, true);
            Claims.EndProgressCheck();
        }
    }

    public void NoteOccupants(IReadOnlyList<Did>? nodes, TimeSpan now)
    {
        _occupants = nodes;
        _listAt = now + ListInterval;
    }

    /// <summary>Takes the next role if it can. Returns when it should be called again.</summary>
    public TimeSpan Proceed(StatusExchange others, bool isGroupNew, TimeSpan now, Outbox outbox)
    {
        switch (Role)
        {
            case WorkerRole.Joining when Hold is not null || (readsSeats && !_hasReadSeats):
                break;
            case WorkerRole.Joining:
                var alone = joinedAt + settings.JoinTimeout;
                if (now < _deadline && !(others.HaveAllSeen(AwaitedVersion)
                    && (now >= alone || KnowsAllWorkers(others))))
                {
                    return now < alone ? ListOccupantsIfDue(now, alone, outbox) : _deadline;
                }

                if (isGroupNew && settings.HasStart && Start is null)
                {
                    AskForStart(others.Peers, outbox);
                    break;
                }

                Role = WorkerRole.Working;
                break;
            case WorkerRole.Leaving when Queue.Open != 0 && now < _deadline:
                return _deadline;
            case WorkerRole.Leaving:
                Queue.Abandon(now);
                (Role, _deadline) = (WorkerRole.None, now + settings.Timeout);
                AwaitedVersion = others.NextVersion;
                return _deadline;
            case WorkerRole.None when now < _deadline
                && (others.NextVersion <= AwaitedVersion || !others.HaveAllSeen(AwaitedVersion)):
                return _deadline;
            case WorkerRole.None:
                HasLeft = true;
                _leaveCalls.ForEach(call => outbox.Add(new GroupEffect.Done(call)));
                break;
        }

        return TimeSpan.MaxValue;
    }

    /// <summary>
    /// A running worker relays the statuses of the others. Without one, connections may still be
    /// missing, unless all occupants have answered. A later occupant waits for this node in turn.
    /// </summary>
    private bool KnowsAllWorkers(StatusExchange others) =>
        others.Workers.Any(other => other.Role != WorkerRole.Joining)
        || _occupants?.All(node => others.Of(node)?.SeenOf(self) >= AwaitedVersion) == true;

    /// <summary>Returns when the worker should look again.</summary>
    private TimeSpan ListOccupantsIfDue(TimeSpan now, TimeSpan latest, Outbox outbox)
    {
        if (now >= _listAt)
        {
            _listAt = TimeSpan.MaxValue;
            outbox.Add(new GroupEffect.ListOccupants(group));
        }

        return _listAt < latest ? _listAt : latest;
    }

    private void AskForStart(GroupPeers peers, Outbox outbox)
    {
        if (!_hasAskedForStart)
        {
            _hasAskedForStart = true;
            outbox.Add(new GroupEffect.FindStart(group, peers.HasOthers || !peers.Members.IsEmpty));
        }
    }
}
