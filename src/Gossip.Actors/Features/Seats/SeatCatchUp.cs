using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>Catches up by following a topic in the store that all seats share.</summary>
/// <remarks>
/// Callers that can wait catch up themselves. A job does it for the others: for readiness after a
/// start or a join, and for a step that polls its gate.
/// </remarks>
internal sealed class SeatCatchUp(
    NodeContext node, SeatLease lease, SeatGroups groups, NodeFacts facts, MachineCalls calls,
    CarriedTopics topics, TopicConditions conditions)
    : ISeatCatchUp, ITopicPreparation
{
    /// <summary>The job catches up once a second for a step that waits.</summary>
    private static readonly TimeSpan CurrentFor = 2 * SeatLease.RenewalInterval;

    private readonly ConcurrentDictionary<TopicId, Followed> _followed = new();

    /// <summary>The topics that the job looks at, with their running or last attempts.</summary>
    private readonly Dictionary<Followed, Task> _open = [];
    private readonly Lock _gate = new();
    private readonly Pulse _openings = new();
    private readonly SharedQuestion<SeatList> _list = new(_ => lease.Registry.ListAsync(default));

    /// <summary>Completes when the seats of an earlier release that are away have been imported.
    /// </summary>
    public Func<Task> WaitForImport { private get; set; } = () => Task.CompletedTask;

    public static SeatCatchUp Build(NodeFrame frame, SeatLease lease, TopicConditions conditions)
    {
        var (node, topics) = (frame.Node, frame.Topics);
        var store = (SharedStore)frame.Storage.Features.Database!;
        var groups = new SeatGroups(node, store, topics, frame.Router, frame.Outputs.Calls);
        var catchUp =
            new SeatCatchUp(node, lease, groups, frame.Facts, frame.Calls, topics, conditions);
        frame.Roles.Add<ITopicPreparation>(catchUp);
        return catchUp;
    }

    public bool Covers(TopicId topic) => _followed.ContainsKey(topic);

    public void CheckJoin(TopicName topic) => SeatLease.ThrowIfOwned(topic);

    public void OnStarting(TopicRef topic)
    {
        if (IsShared(topic.Name))
        {
            SetStage(_followed[topic.Id] = new(topic), SeatStage.Asking);
        }
    }

    /// <summary>Begins the topic's first catch-up.</summary>
    public Task OnStartedAsync(TopicRef topic)
    {
        if (IsShared(topic.Name))
        {
            Open(_followed[topic.Id]);
        }

        return Task.CompletedTask;
    }

    /// <param name="jobs">The node's jobs.</param>
    /// <param name="nextView">Completes about every second while the database works.</param>
    public void Start(NodeJobs jobs, Func<Task> nextView) => jobs.Start(new(
        "seat-catch-up", "The node cannot catch up with its database", _ => AttemptOpenAsync())
    {
        Area = ProblemArea.Topic,
        NextChange = () => Task.WhenAny(_openings.Next, nextView()),
    });

    /// <summary>
    /// Waits for the first catch-ups, for at most the timeout. Readiness waits for the rest, so
    /// that a slow database cannot make a start fail.
    /// </summary>
    public async Task WaitForFirstAsync(CancellationToken stop)
    {
        var timeout = node.Options.Times.CatchUpTimeout;
        using var deadline = new CancellationTokenSource(timeout, node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        var first = Task.WhenAll(_followed.Values.Select(followed => followed.FirstEnded.Task));
        await first.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
    }

    public Task CatchUpAsync(TopicId topic) =>
        _followed.TryGetValue(topic, out var followed) ? FollowAsync(followed) : Task.CompletedTask;

    public async Task<bool> TryCatchUpAsync(TopicId topic, CancellationToken stop)
    {
        try
        {
            await CatchUpAsync(topic).ObserveFailure().WaitAsync(stop).ConfigureAwait(false);
            return true;
        }
        catch (GossipException e) when (e.InnerException is StoreException)
        {
            return false;
        }
    }

    public async Task MergeGroupsAsync(TopicId topic)
    {
        try
        {
            await groups.MergeAsync(topic).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }
    }

    public async Task<IReadOnlyList<Did>?> ListOccupantsAsync(TopicId topic)
    {
        // The renewal reports a database that cannot be used.
        var list = _list.AskAsync(topic);
        var failure = await Attempts.CatchAsync(list).ConfigureAwait(false);
        return failure is null
            ? (await list.ConfigureAwait(false)).FindOccupants(lease.Own, node.Now.Elapsed)
            : null;
    }

    public bool IsCurrent(TopicId topic, TimeSpan resumedAt, TimeSpan askInterval)
    {
        if (!_followed.TryGetValue(topic, out var followed))
        {
            return true;
        }

        var now = node.Now.Elapsed;
        var age = followed.Last is { } last && last.AskedAt >= resumedAt
            ? now - last.EndedAt
            : TimeSpan.MaxValue;

        // A caller that asks often gets the next catch-up before this one is too old.
        followed.WantedUntil = age > CurrentFor ? now + askInterval
            : age > CurrentFor / 2 ? now + (CurrentFor / 2)
            : default;
        if (followed.WantedUntil > now)
        {
            Open(followed);
        }

        return age <= CurrentFor;
    }

    private async Task FollowAsync(Followed followed)
    {
        var (topic, askedAt) = (followed.Topic.Id, node.Now.Elapsed);
        try
        {
            await WaitForImport().ConfigureAwait(false);
            await calls
                .CallAsync<ImmutableArray<Receipt>>(
                    new MachineId.Topic(topic), call => new Signal.Follow(topic, call))
                .WaitAsync(node.Stopping).ConfigureAwait(false);
            followed.NoteSuccess(askedAt, node.Now.Elapsed);
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }
    }

    private void Open(Followed followed)
    {
        lock (_gate)
        {
            if (_open.TryAdd(followed, Task.CompletedTask))
            {
                _openings.Beat();
            }
        }
    }

    /// <summary>
    /// Starts the attempts that are due without waiting for them, so that one topic holds up
    /// no other. Throws what has ended an earlier one unexpectedly.
    /// </summary>
    private Task AttemptOpenAsync()
    {
        List<Task> ended = [];
        List<Followed> due = [];
        lock (_gate)
        {
            foreach (var (followed, attempt) in _open.Where(one => one.Value.IsCompleted).ToList())
            {
                ended.Add(attempt);
                if (NeedsAttempt(followed))
                {
                    due.Add(followed);
                }
                else
                {
                    _open.Remove(followed);
                    followed.FirstEnded.TrySetResult();
                }
            }
        }

        foreach (var followed in due)
        {
            var attempt = Attempts.CatchAsync(AttemptAsync(followed)).ObserveFailure();
            lock (_gate)
            {
                _open[followed] = attempt;
            }
        }

        return Task.WhenAll(ended);
    }

    private bool NeedsAttempt(Followed followed) =>
        topics.Has(followed.Topic.Id) && _followed[followed.Topic.Id] == followed
        && (!followed.FirstEnded.Task.IsCompleted || node.Now.Elapsed < followed.WantedUntil);

    private async Task AttemptAsync(Followed followed)
    {
        var topic = followed.Topic.Id;
        await FollowAsync(followed).ConfigureAwait(false);
        if (!followed.FirstEnded.Task.IsCompleted)
        {
            await MergeGroupsAsync(topic).ConfigureAwait(false);
            SetStage(followed, SeatStage.Done);
            conditions.Check(topic);
            followed.FirstEnded.TrySetResult();
        }
    }

    /// <summary>An attempt can outlast its topic, which may have been joined again since.</summary>
    private void SetStage(Followed followed, SeatStage stage)
    {
        if (_followed[followed.Topic.Id] == followed)
        {
            facts.SeatStages[followed.Topic.Id] = stage;
        }
    }

    private sealed record Success(TimeSpan AskedAt, TimeSpan EndedAt);

    private bool IsShared(TopicName topic) => topic is { IsPublic: true, IsInMemory: false }
        && (node.Options.ScopeOf(topic) != TopicScope.Region || node.Options.Region is not null);

    private sealed class Followed(TopicRef topic)
    {
        public TopicRef Topic => topic;

        public TaskCompletionSource FirstEnded { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Success? Last { get; private set; }

        /// <summary>Until when the job catches up for a step that waits.</summary>
        public TimeSpan WantedUntil { get; set; }

        public void NoteSuccess(TimeSpan askedAt, TimeSpan now) =>
            Last = Last?.AskedAt > askedAt ? Last : new(askedAt, now);
    }
}
