using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>
/// Keeps the <see cref="TopicCondition"/> of every topic up to date, for all parts of the node that
/// must know whether it is fit to act. Thread-safe.
/// </summary>
internal sealed class TopicConditions(
    NodeContext node, CarriedTopics topics, NodeFacts facts, SignalRouter router,
    TopicObserver observer, CatchUpMarks marks, IPeerExpectations peers)
{
    /// <summary>
    /// How long to wait for messages, so that a member that never sends what it has shown cannot
    /// block the caller permanently.
    /// </summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a node without an answer still counts as new. Members can be minutes late in a
    /// deployment. After this, the node has worked alone, and what members bring arrives late.
    /// </summary>
    private static readonly TimeSpan NewMax = TimeSpan.FromHours(1);

    /// <summary>The facts change with every commit, so they are read on a timer instead.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The interval while a node is about to find out that it has caught up.</summary>
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(100);

    private static readonly FitnessReport WhileJoining =
        new(FitnessCause.Searching) { IsFirstWait = true, IsSyncing = true };

    private readonly Lock _gate = new();

    /// <summary>New topics that members may have, and whose actors have not started yet.</summary>
    private readonly ConcurrentDictionary<TopicId, TopicName> _joining = new();

    /// <summary>When each memory topic that an earlier run had joined began again.</summary>
    private readonly ConcurrentDictionary<TopicId, TimeSpan> _emptiedAt = new();

    private readonly Dictionary<TopicId, TrackedTopic> _tracked = [];

    /// <summary>
    /// The topics that are catching up, or were when they were last logged. Only these are judged
    /// more often than once a second, so that a join costs the same however many topics there are.
    /// </summary>
    private readonly Dictionary<TopicId, TrackedTopic> _unsettled = [];

    /// <summary>The topics whose marks may differ from those in the store.</summary>
    private readonly Dictionary<TopicId, TrackedTopic> _unsaved = [];

    private readonly List<(TopicRef Topic, TopicOrigin Origin, CatchUpMark Mark)> _early = [];
    private readonly ConditionLog _log = new(node);
    private readonly Pulse _additions = new();
    private readonly Pulse _markChanges = new();
    private TimeSpan? _startedAt;
    private TimeSpan _memberSeenAt;
    private bool _expectsAnswers;
    private bool _hadPeer;
    private bool _isEmpty;

    /// <summary>Completes when the node has stopped, and the last marks are stored.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Whether a probe has found the node ready, which ends its start.</summary>
    public bool HasReportedReady { get; private set; }

    private TimeSpan Uptime => node.Now.Elapsed - _startedAt ?? TimeSpan.Zero;

    public required StoreAccess WaitingStore { private get; init; }

    public static TopicConditions Build(NodeFrame frame, IPeerExpectations peers)
    {
        var (node, store) = (frame.Node, frame.Storage.Store);
        var observer = new TopicObserver(
            node, store, frame.Facts, frame.Outputs.Faults, frame.Topics, frame.Connections,
            frame.Router, peers)
        {
            Consumers = frame.Roles.Of<ITopicConsumer>(),
        };
        var conditions = new TopicConditions(
            node, frame.Topics, frame.Facts, frame.Router, observer, new(store), peers)
        {
            WaitingStore = frame.Storage.Waiting(node.StoreWaits, node.Stopping),
        };
        frame.Problems.AddSource(conditions.FindProblems);
        frame.Lifecycle.OnStart(StartStage.Peers, () => conditions.Start(frame.Jobs));
        frame.Lifecycle.OnStop(StopStage.Save, stop => stop.WaitAsync(conditions.Ended));
        return conditions;
    }

    /// <summary>Adds a topic to the store. Call <see cref="AddAsync"/> next.</summary>
    /// <exception cref="StoreException">The store cannot write.</exception>
    public async Task StoreAsync(
        TopicRef topic, TopicCommit? first, TopicOrigin origin, CancellationToken stop)
    {
        var mustCatchUp = origin == TopicOrigin.Joined && !topics.Has(topic.Id)
            && (peers.AwaitsMembers || peers.KnowsOrSeeksPeers);
        await marks.JoinAsync(topic, first, mustCatchUp, stop).ConfigureAwait(false);
        if (mustCatchUp)
        {
            _joining[topic.Id] = topic.Name;
        }
    }

    /// <summary>Starts a topic's actor, and follows the topic from then on.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task AddAsync(TopicRef topic, TopicOrigin origin, Func<Task> startActor)
    {
        try
        {
            await StartAndTrackAsync(topic, origin, startActor).ConfigureAwait(false);
        }
        finally
        {
            _joining.TryRemove(topic.Id, out _);
        }
    }

    private async Task StartAndTrackAsync(TopicRef topic, TopicOrigin origin, Func<Task> startActor)
    {
        var mark = CatchUpMark.None;
        if (origin == TopicOrigin.Stored)
        {
            mark = await ReadAtStartAsync(() => marks.ReadAsync(topic.Id, node.Stopping))
                .ConfigureAwait(false);
        }
        else if (_joining.ContainsKey(topic.Id))
        {
            mark = CatchUpMark.Unfinished;
        }

        if ((origin == TopicOrigin.Joined || mark != CatchUpMark.None)
            && await ReadAtStartAsync(() => marks.IsInheritedAsync(topic, node.Stopping))
                .ConfigureAwait(false))
        {
            origin = TopicOrigin.Inherited;
        }
        else if (origin == TopicOrigin.Joined || mark == CatchUpMark.Unfinished)
        {
            facts.FirstCopies[topic.Id] = true;
            await (facts.Siblings?.Holds.PrepareAsync(topic, node.Stopping) ?? Task.CompletedTask)
                .ConfigureAwait(false);
        }

        _emptiedAt.TryRemove(topic.Id, out _);
        if (origin == TopicOrigin.Stored && topic.Name.IsInMemory)
        {
            _emptiedAt[topic.Id] = node.Now.Elapsed;
        }

        // In a shared store, the periods of the other instances may have begun earlier.
        if (NeededPeriod.Of(topic.Name, node.Now, node.Clock.Preparation) is { } period
            && (topic.Name.IsInMemory || facts.Siblings is null))
        {
            facts.NeededPeriods[topic.Id] = period;
        }

        await startActor().ConfigureAwait(false);
        lock (_gate)
        {
            if (_startedAt is null)
            {
                _early.Add((topic, origin, mark));
            }
            else
            {
                Track(topic, origin, mark, ReadSurroundings());
            }
        }

        _additions.Beat();
    }

    private Task<T> ReadAtStartAsync<T>(Func<Task<T>> read) =>
        facts.HasOpenedStoredTopics ? WaitingStore.AskAsync(_ => read()) : read();

    /// <summary>Called when the node accepts connections, because the timeout runs from then.
    /// </summary>
    public void Start(NodeJobs jobs)
    {
        lock (_gate)
        {
            _startedAt = _memberSeenAt = node.Now.Elapsed;

            // What a node has published itself before a restart does not make it established.
            _isEmpty = _early.TrueForAll(early => !(facts.DeliveryOf(early.Topic.Id)?.Position > 0)
                || early is { Origin: TopicOrigin.Stored, Mark: CatchUpMark.Unfinished });
            var around = ReadSurroundings();
            _early.ForEach(early => Track(early.Topic, early.Origin, early.Mark, around));
            _early.Clear();
            PublishStage();
        }

        jobs.Start(new(
            "topic-conditions", "The node cannot tell whether its topics are current",
            FollowAsync)
        {
            ServesViewers = true,
        });

        // A job of its own, because a store that hangs is one of the conditions to report.
        Ended = jobs.Start(new(
            "catch-up-marks", "The node cannot record which topics it has caught up on",
            _ => SaveMarksAsync())
        {
            NextChange = () => _markChanges.Next,
            Finish = SaveMarksAsync,
        }).Ended;
    }

    /// <summary>Makes the first catch-up wait until a class has applied what arrived.</summary>
    public void AddEntityClass(TopicId topic, string name)
    {
        lock (_gate)
        {
            if (_tracked.TryGetValue(topic, out var tracked))
            {
                tracked.EntityClasses = tracked.EntityClasses.Add(name);
            }
        }
    }

    /// <summary>Keeps a starting node from being ready until a topic's requests can reach it.
    /// </summary>
    public void AddResponder(TopicId topic)
    {
        lock (_gate)
        {
            var requests = CompanionTopics.RequestsOf(topic).Id;
            if (!HasReportedReady && _tracked.TryGetValue(requests, out var tracked))
            {
                tracked.Responder ??= new(node.Now.Elapsed + node.Options.Times.CatchUpTimeout);
                Judge(tracked, ReadSurroundings());
            }
        }

        _additions.Beat();
    }

    /// <summary>
    /// Whether a memory topic has lost its positions in a restart, and can still have messages from
    /// before it.
    /// </summary>
    public bool HasJustLostPositions(TopicId topic) => _emptiedAt.TryGetValue(topic, out var at)
        && !(node.Now.Elapsed - at > facts.DeliveryOf(topic)?.MemoryPeriod);

    /// <summary>Returns the last report, which is up to a second old.</summary>
    public FitnessReport LastReportOf(TopicId topic)
    {
        lock (_gate)
        {
            return _tracked.GetValueOrDefault(topic)?.Report ?? default;
        }
    }

    /// <summary>Judges a topic by the present facts.</summary>
    public FitnessReport Check(TopicId topic)
    {
        lock (_gate)
        {
            if (_tracked.TryGetValue(topic, out var tracked))
            {
                Judge(tracked, ReadSurroundings());
            }

            return _joining.ContainsKey(topic) ? WhileJoining : tracked?.Report ?? default;
        }
    }

    /// <summary>As <see cref="Check"/>, for a caller that may run before the node connects.
    /// </summary>
    public FitnessReport CheckOnceStarted(TopicId topic)
    {
        lock (_gate)
        {
            return _startedAt is null ? WhileJoining : Check(topic);
        }
    }

    /// <summary>
    /// Whether latest values and entities wait by default. A lone node without settings for members
    /// is usually a developer's, which would otherwise wait for the timeout in each new store.
    /// </summary>
    public bool DelaysAnswers(FitnessReport report) => report.IsFirstWait
        && (report.Cause != FitnessCause.Searching || node.Options.RecognizesMembers
            || peers.KnowsOrSeeksPeers);

    /// <summary>Returns the first report of a topic for which a condition is false.</summary>
    /// <exception cref="GossipException">topic-unknown: it was left; stopped.</exception>
    public async Task<FitnessReport> WaitWhileAsync(
        TopicId topic, Predicate<FitnessReport> waits, CancellationToken stop)
    {
        while (true)
        {
            var report = node.Stopping.IsCancellationRequested ? throw CallErrors.Stopped
                : topics.Has(topic) ? Check(topic)
                : throw CallErrors.TopicLeft;
            if (!waits(report))
            {
                return report;
            }

            await Task.Delay(ShortInterval, node.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a limited time while the node fetches a topic from members.</summary>
    /// <exception cref="GossipException">topic-unknown: it was left; stopped.</exception>
    public Task<FitnessReport> WaitWhileReceivingAsync(TopicId topic, CancellationToken stop)
    {
        var deadline = node.Now.Elapsed + node.Options.Times.CatchUpTimeout + WaitMax;
        return WaitWhileAsync(topic, r => r.IsReceiving && node.Now.Elapsed < deadline, stop);
    }

    /// <summary>Returns the cause and the remedy; null if the topic is current.</summary>
    public string? Explain(TopicId topic, FitnessReport report) => report.Cause == FitnessCause.None
        ? null
        : ConditionText.Describe(report.Cause, [topics.NameOf(topic)], node.Self.Did);

    /// <summary>
    /// Lists why the node is not ready. An empty list ends the start, because the caller may now
    /// send traffic here.
    /// </summary>
    /// <param name="isHostReady">False if the application keeps the start from ending.</param>
    public ImmutableArray<string> ReportReadiness(bool isHostReady = true)
    {
        lock (_gate)
        {
            var reasons = Describe(tracked => tracked.HoldsReadiness);
            if (reasons.IsEmpty && !HasReportedReady && FindStarting() is { Count: > 0 } names)
            {
                var starting = ConditionText.Describe(WhileJoining.Cause, names, node.Self.Did);
                return [topics.MakeReadable(starting)];
            }

            HasReportedReady |= reasons.IsEmpty && isHostReady;
            return reasons;
        }
    }

    /// <summary>Lists the conditions that need attention, although the node is ready.</summary>
    public IEnumerable<NodeProblem> FindProblems()
    {
        lock (_gate)
        {
            return ConditionText.ProblemsOf(
                Select(tracked => tracked.NeedsAttention), node.Self.Did);
        }
    }

    /// <summary>
    /// Describes the topics that are not current, or not yet compared. Requests and backplanes need
    /// no comparison, because nobody reads their history.
    /// </summary>
    public ImmutableArray<string> DescribeUnsynced() => Describe(tracked =>
        tracked.Report.Cause != FitnessCause.None
        || (tracked.Report.IsSyncing && !tracked.Topic.Name.IsSignaling));

    /// <summary>Returns the topics that are being joined, or whose responders are not in reach.
    /// </summary>
    private List<TopicName> FindStarting() =>
    [
        .. _joining.Values,
        .. Select(tracked => tracked.Responder is not null)
            .Where(tracked => tracked.AwaitsCallers).Select(tracked => tracked.Topic.Name),
    ];

    private ImmutableArray<string> Describe(Func<TrackedTopic, bool> selects)
    {
        lock (_gate)
        {
            var lines = ConditionText.Describe(Select(selects), node.Self.Did);
            return [.. lines.Select(topics.MakeReadable)];
        }
    }

    /// <summary>A condition that has just ended must not be reported for another second.</summary>
    private List<TrackedTopic> Select(Func<TrackedTopic, bool> selects)
    {
        var selected = _tracked.Values.Where(selects)
            .Where(tracked => topics.Has(tracked.Topic.Id)).ToList();
        if (selected.Count > 0)
        {
            var around = ReadSurroundings();
            selected.ForEach(tracked => Judge(tracked, around));
        }

        return [.. selected.Where(selects).Where(tracked => !IsRetired(tracked))];
    }

    /// <summary>A node needs no invitation to a topic that a merge has replaced.</summary>
    private bool IsRetired(TrackedTopic tracked) =>
        tracked.Report.Cause == FitnessCause.NotInvited
        && TopicAliases.IsReplaced(topics.NameOf(tracked.Topic.Id));

    private void Track(
        TopicRef topic, TopicOrigin origin, CatchUpMark mark, TopicObserver.Surroundings around)
    {
        var isEmptied = _emptiedAt.ContainsKey(topic.Id);
        var hasCaughtUp = origin == TopicOrigin.Inherited
            || (origin == TopicOrigin.Stored && mark == CatchUpMark.None && !isEmptied);
        var readsSeats = facts.FollowsSiblings(topic.Id);
        var repeatsCatchUp = mark == CatchUpMark.Repeated || (hasCaughtUp && readsSeats);
        var fitness = new TopicFitness(
            hasCaughtUp && !repeatsCatchUp, node.Options.Times.CatchUpTimeout,
            quietSince: _memberSeenAt)
        {
            EndsAtTimeout = topic.Name.IsInMemory || topic.Name.IsSignaling,
        };
        if (origin == TopicOrigin.Created)
        {
            fitness.SkipCatchUp();
        }

        var tracked = _tracked[topic.Id] = new(topic, fitness)
        {
            Since = node.Now.Elapsed,
            StoredMark = mark,
            RepeatsCatchUp = repeatsCatchUp,
            IsInherited = origin == TopicOrigin.Inherited,
            Role = topic.Name.IsSignaling ? ReadinessRole.None
                : isEmptied ? ReadinessRole.HoldsIfReceiving
                : ChooseRole(mark, hasSource: around.HasMember || readsSeats),
            Report = _tracked.GetValueOrDefault(topic.Id)?.Report ?? default,
        };
        _unsettled[topic.Id] = tracked;
        _unsaved.Remove(topic.Id);
        Judge(tracked, around);
        _expectsAnswers |= tracked.ExpectsAnswers;
        facts.Stage = tracked.Stage > facts.Stage ? tracked.Stage : facts.Stage;
    }

    /// <summary>
    /// A topic that is joined while the node is serving must not take the node out of service. Nor
    /// does a node wait again for members that it has worked without.
    /// </summary>
    private ReadinessRole ChooseRole(CatchUpMark mark, bool hasSource)
    {
        if (mark == CatchUpMark.TimedOut && facts.HasDeliveredAny)
        {
            return ReadinessRole.HoldsIfReceiving;
        }

        return !HasReportedReady ? ReadinessRole.Holds
            : Uptime >= node.Options.Times.CatchUpTimeout ? ReadinessRole.None
            : hasSource ? ReadinessRole.HoldsIfReceiving
            : ReadinessRole.Holds;
    }

    private TopicObserver.Surroundings ReadSurroundings()
    {
        var around = observer.ReadSurroundings(Uptime, _isEmpty);
        _memberSeenAt = around.HasMember ? node.Now.Elapsed : _memberSeenAt;
        return around;
    }

    private void Judge(TrackedTopic tracked, TopicObserver.Surroundings around)
    {
        var before = tracked.Report;
        var seen = observer.Observe(tracked, around);
        tracked.Report = tracked.Fitness.Judge(seen, node.Now.Elapsed);
        _isEmpty &= !before.IsFirstWait || tracked.Report.IsFirstWait;
        tracked.Responder?.Judge(seen, node.Now.Elapsed);
        if (tracked.AwaitsCallers)
        {
            _unsettled[tracked.Topic.Id] = tracked;
            _expectsAnswers = true;
        }

        tracked.UpdateRole();
        var hasWorkedAlone = tracked.Report.Cause == FitnessCause.NoAnswer
            && node.Now.Elapsed - tracked.Since >= NewMax;
        if (tracked.Fitness.HasCaughtUp || hasWorkedAlone)
        {
            facts.FirstCopies.TryRemove(tracked.Topic.Id, out _);
        }

        if (tracked.Mark != tracked.StoredMark)
        {
            _unsaved[tracked.Topic.Id] = tracked;
            _markChanges.Beat();
        }

        if (tracked.Report.Condition != before.Condition)
        {
            router.Tell(new Signal.ConditionChanged(tracked.Topic.Id, tracked.Report.Condition));
        }
    }

    private void PublishStage() =>
        facts.Stage = _unsettled.Values.Select(tracked => tracked.Stage).DefaultIfEmpty().Max();

    private async Task FollowAsync(CancellationToken stop)
    {
        var allDue = Task.CompletedTask;
        while (!stop.IsCancellationRequested)
        {
            var added = _additions.Next;
            var judgesAll = allDue.IsCompleted;
            allDue = judgesAll ? Task.Delay(Interval, node.Time, stop) : allDue;
            var isUrgent = JudgeDueTopics(judgesAll);
            var next = isUrgent ? Task.Delay(ShortInterval, node.Time, stop) : added;
            await Task.WhenAny(allDue, next).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Judges all topics, or else the unsettled ones if a peer can have changed their condition.
    /// Returns whether a topic expects an answer from members soon.
    /// </summary>
    private bool JudgeDueTopics(bool judgesAll)
    {
        lock (_gate)
        {
            var around = ReadSurroundings();
            if (judgesAll)
            {
                JudgeAndProbe([.. _tracked.Values], around);
            }
            else if (_expectsAnswers && (around.HasPeer || _hadPeer))
            {
                // While a member joins topic after topic, all the earlier ones stay unsettled.
                // Those that have timed out would not shorten the interval if they were alone.
                var due = _unsettled.Values.Where(t => t.ExpectsAnswers || !t.Fitness.IsCatchingUp);
                JudgeAndProbe([.. due], around);
            }

            _hadPeer = around.HasPeer;
            return _expectsAnswers;
        }
    }

    private void JudgeAndProbe(List<TrackedTopic> due, TopicObserver.Surroundings around)
    {
        var isJoined = due.ToLookup(tracked => topics.Has(tracked.Topic.Id));
        foreach (var left in isJoined[false])
        {
            _tracked.Remove(left.Topic.Id);
            _unsettled.Remove(left.Topic.Id);
            _unsaved.Remove(left.Topic.Id);
        }

        foreach (var tracked in isJoined[true])
        {
            Judge(tracked, around);
            if (!tracked.Fitness.IsCatchingUp && !tracked.AwaitsCallers)
            {
                _unsettled.Remove(tracked.Topic.Id);
            }
        }

        PublishStage();
        _log.ReportChanges(isJoined[true], around.HasMember);
        observer.Probe(ListQuestions(), around);
        _expectsAnswers = _unsettled.Values.Any(tracked => tracked.ExpectsAnswers);
    }

    /// <summary>
    /// An answer replaces the previous one, and readiness needs those for all responders at once.
    /// </summary>
    private List<TrackedTopic> ListQuestions()
    {
        var open = _unsettled.Values.Where(tracked => tracked.NeedsAnswers).ToList();
        return open.Count == 0 || HasReportedReady
            ? open
            : [.. open.Union(_tracked.Values.Where(tracked => tracked.Responder is not null))];
    }

    private async Task SaveMarksAsync()
    {
        List<(TrackedTopic Tracked, CatchUpMark Mark)> changed;
        lock (_gate)
        {
            var saved = _unsaved.Values.Where(t => t.Mark == t.StoredMark).ToList();
            saved.ForEach(tracked => _unsaved.Remove(tracked.Topic.Id));
            changed = [.. _unsaved.Values.Select(tracked => (tracked, tracked.Mark))];
        }

        foreach (var same in changed.GroupBy(one => one.Mark, one => one.Tracked))
        {
            await marks.WriteAsync(same.Select(t => t.Topic), same.Key).ConfigureAwait(false);
            foreach (var tracked in same)
            {
                tracked.StoredMark = same.Key;
            }
        }
    }
}
