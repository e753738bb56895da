using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>The consumer groups that this node knows, and the workers that it runs.</summary>
internal sealed class GroupDirectory(
    NodeContext node, NodeJobs jobs, IEntryStore store, CarriedTopics topics,
    GroupDeadLetters deadLetters) : ITopicConsumer
{
    private readonly ConcurrentDictionary<GroupId, KnownGroup> _groups = new();
    private readonly ConcurrentDictionary<GroupId, LocalWorker> _workers = new();
    private readonly Pulse _changed = new();
    private readonly GroupStateWriter? _writer =
        StoreFeatures.Of(store).Groups is { } groups ? new(node, groups, topics) : null;

    private ImmutableList<PatternWorker> _patterns = [];
    private volatile bool _isClosed;

    public IEnumerable<KnownGroup> All => _groups.Values;

    public IEnumerable<LocalWorker> Workers => _workers.Values;

    /// <summary>The groups in which this node has a worker, or a pattern is about to start one.
    /// </summary>
    public IEnumerable<GroupId> LocalGroups =>
        _workers.Keys.Union(_patterns.SelectMany(pattern => pattern.Groups));

    public RunningHandlers Handlers { get; } = new();

    /// <summary>False for an application's own store, which has no place for groups.</summary>
    public bool IsDurable => _writer is not null;

    /// <summary>Completes when the view of any group changes. Take it before you look.</summary>
    public Task NextChange => _changed.Next;

    public KnownGroup this[GroupId id] => _groups.GetOrAdd(id, static id => new(id));

    public KnownGroup? Find(GroupId id) => _groups.GetValueOrDefault(id);

    public IEnumerable<KnownGroup> In(TopicId topic) =>
        _groups.Where(known => known.Key.Topic == topic).Select(known => known.Value);

    public LocalWorker? FindWorker(GroupId id) => _workers.GetValueOrDefault(id);

    /// <summary>Waits until a group meets a condition, is forgotten, or the time is over.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public async Task WaitAsync(
        GroupId id, Predicate<GroupView> condition, TimeSpan patience, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(patience, node.Time);
        using var either =
            CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token, node.Stopping);
        try
        {
            for (var changed = NextChange; Find(id)?.View is { } view && !condition(view);)
            {
                await changed.WaitAsync(either.Token).ConfigureAwait(false);
                changed = NextChange;
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            if (node.Stopping.IsCancellationRequested)
            {
                throw CallErrors.Stopped;
            }
        }
    }

    public IEnumerable<string> ProblemsOf(GroupView view) =>
        GroupProblemText.Describe(view, topics.NameOf(view.Id.Topic), node.Self.Did);

    /// <summary>Lists the groups whose worker on this node is stuck or held back.</summary>
    public IEnumerable<NodeProblem> FindProblems() =>
        from known in _groups
        let view = known.Value.View
        where !view.Stalls.IsEmpty || view.Hold is not null
        select GroupProblemText.ProblemOf(view, topics.NameOf(view.Id.Topic));

    /// <summary>Lists the groups of an open network whose work no peer can share.</summary>
    public IEnumerable<NodeProblem> FindIsolated() =>
        from known in _groups
        let view = known.Value.View
        where !node.Options.MembersOnly && view.Problems.HasFlag(GroupProblems.Isolated)
        select GroupProblemText.IsolationOf(view.Id, topics.NameOf(view.Id.Topic));

    public IEnumerable<MessageFrontier> ListHandled(TopicId topic) => _groups
        .Where(known => known.Key.Topic == topic).Select(known => known.Value.View.State.Progress);

    public bool TryAdd(LocalWorker worker) => _workers.TryAdd(worker.Id, worker);

    public void Add(PatternWorker pattern) => ImmutableInterlocked.Update(
        ref _patterns, all => all.RemoveAll(former => former.IsLeaving).Add(pattern));

    public void Remove(LocalWorker worker) => _workers.TryRemove(new(worker.Id, worker));

    /// <summary>Forgets the groups of a topic that was left, after the actor has.</summary>
    public void Forget(TopicId topic)
    {
        foreach (var id in _groups.Keys.Where(id => id.Topic == topic))
        {
            _groups.TryRemove(id, out _);
            deadLetters.Forget(id);
            _writer?.ForgetRows(id);
        }

        _changed.Beat();
    }

    /// <summary>Forgets that a group was deleted. Called by the actor only.</summary>
    public void Forget(GroupId id)
    {
        _groups.TryRemove(id, out _);
        deadLetters.Forget(id);
        _writer?.Remove(id);
    }

    /// <summary>Reads the stored states, and stores their changes from then on.</summary>
    public async Task LoadAsync()
    {
        _writer?.Start(jobs);
        var rows = StoreFeatures.Of(store).Groups is { } groups
            ? await groups.ReadGroupsAsync(node.Stopping).ConfigureAwait(false)
            : [];
        foreach (var (id, state, isDamaged) in GroupRows.DecodeAll(rows))
        {
            if (state is not null)
            {
                this[id].View = this[id].View with { State = state };
                if (id.ExpectsDeadLetters)
                {
                    deadLetters.Follow(id, state.Epoch.SentBack);
                }
            }

            if (isDamaged)
            {
                node.Logger.GroupStateDamaged(id.Name);
            }
        }
    }

    /// <summary>Called by the actor only.</summary>
    public void Update(GroupView view)
    {
        var group = this[view.Id];
        var before = group.View;
        group.View = view.Stalls.IsEmpty ? view : NameRunningMessages(view);
        if (view.State.IsStored && view.State != before.State)
        {
            _writer?.Write(view.Id, view.State, canWait: view.IsFromOtherSeats);
        }

        if (view.State.Epoch.SentBack is var closed && !closed.Equals(before.State.Epoch.SentBack))
        {
            deadLetters.Follow(view.Id, closed).Closed = closed;
        }

        // Every member replicates the dead letters, so that they outlive the workers.
        if (view.State.Exists && !before.State.Exists && view.Id.ExpectsDeadLetters)
        {
            _ = deadLetters.TryJoinAsync(view.Id);
        }

        if ((view.Problems & ~before.Problems) is not GroupProblems.None and var problems)
        {
            foreach (var problem in GroupLog.Describe(problems))
            {
                node.Logger.GroupHasProblem(view.Id.Name, topics.NameOf(view.Id.Topic), problem);
            }
        }

        if (FindOwn(view) is { } own && own.IsPaused != (FindOwn(before)?.IsPaused == true))
        {
            node.Logger.PauseChanged(
                view.Id.Name, topics.NameOf(view.Id.Topic), own.IsPaused ? "paused" : "resumed");
        }

        _changed.Beat();
    }

    /// <inheritdoc cref="GroupStateWriter.FlushAsync"/>
    public Task<GossipException?> FlushAsync() =>
        _writer?.FlushAsync() ?? Task.FromResult<GossipException?>(null);

    /// <inheritdoc cref="GroupStateWriter.WriteLastAsync"/>
    public Task WriteLastAsync() => _writer?.WriteLastAsync() ?? Task.CompletedTask;

    /// <summary>Lets all workers leave, and waits for as long as the plan allows.</summary>
    public async Task LeaveAllAsync(StopPlan plan)
    {
        _isClosed = true;
        await Task.WhenAll(Workers.Select(worker => worker.LeaveAsync(plan.Handlers)))
            .WaitAsync(plan.Workers, node.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>No worker may start after <see cref="LeaveAllAsync"/>.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw CallErrors.Stopped;
        }
    }

    /// <summary>Stops the workers that patterns have started in a topic.</summary>
    public Task StopPatternWorkersAsync(TopicId topic) => Task.WhenAll(
        Workers.Where(worker => worker.Id.Topic == topic && worker.BelongsToPattern)
            .Select(worker => worker.LeaveAsync()));

    private GroupStatus? FindOwn(GroupView view) =>
        view.Workers.FirstOrDefault(worker => worker.Node == node.Self.Did);

    private GroupView NameRunningMessages(GroupView view)
    {
        var worker = FindWorker(view.Id);
        return view with
        {
            Stalls = [.. view.Stalls.Select(stall => Handlers.NameRunningMessage(worker, stall))],
        };
    }
}
