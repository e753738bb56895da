using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Brings a topic up to date with what the other seats have written: the node has caught up when it
/// has delivered all that the database had when it asked. See docs/internals/seats.md. Thread-safe.
/// </summary>
/// <remarks>
/// Callers that can wait catch up themselves. A job does it for the others: for readiness after a
/// start or a join, and for a step that polls its gate.
/// </remarks>
internal sealed class SeatCatchUp(NodeFrame frame, OtherSeats seats, TopicConditions conditions)
    : ITopicPreparation, ISharedGroups
{
    /// <summary>The job catches up once a second for a step that waits.</summary>
    private static readonly TimeSpan CurrentFor = 2 * SeatLease.RenewalInterval;

    private readonly ConcurrentDictionary<TopicId, Followed> _followed = new();

    /// <summary>The topics that the job looks at, with their running or last attempts.</summary>
    private readonly Dictionary<Followed, Task> _open = [];
    private readonly Lock _gate = new();
    private readonly Pulse _openings = new();
    private readonly NodeContext _node = frame.Node;
    private readonly SharedQuestion<SeatList> _list =
        new(_ => seats.Lease.Registry.ListAsync(default));

    private readonly SeatGroups _groups =
        new(frame.Node, seats.Store, frame.Topics, frame.Router, frame.Outputs.Calls);

    public GroupSeats Seats => SeatGroups.Describe(seats.View?.List ?? SeatList.Empty);

    /// <summary>Whether the node catches up in a topic that it has joined.</summary>
    public bool Covers(TopicId topic) => _followed.ContainsKey(topic);

    public SiblingStage StageOf(TopicId topic) =>
        _followed.GetValueOrDefault(topic)?.Stage ?? SiblingStage.NotUsed;

    public void CheckJoin(TopicName topic) => SeatLease.ThrowIfOwned(topic);

    public void OnStarting(TopicRef topic)
    {
        if (IsShared(topic.Name))
        {
            _followed[topic.Id] = new(topic);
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

    public void Start() => frame.Jobs.Start(new(
        "seat-catch-up", "The node cannot catch up with its database", _ => AttemptOpenAsync())
    {
        Area = ProblemArea.Topic,
        NextChange = () => Task.WhenAny(_openings.Next, seats.NextView),
    });

    /// <summary>
    /// Waits for the first catch-ups, for at most the timeout. Readiness waits for the rest, so
    /// that a slow database cannot make a start fail.
    /// </summary>
    public async Task WaitForFirstAsync(CancellationToken stop)
    {
        var timeout = _node.Options.Times.CatchUpTimeout;
        using var deadline = new CancellationTokenSource(timeout, _node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        var first = Task.WhenAll(_followed.Values.Select(followed => followed.FirstEnded.Task));
        await first.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
    }

    /// <inheritdoc cref="ISiblings.CatchUpAsync"/>
    public Task CatchUpAsync(TopicId topic) =>
        _followed.TryGetValue(topic, out var followed) ? FollowAsync(followed) : Task.CompletedTask;

    public async Task MergeGroupsAsync(TopicId topic)
    {
        try
        {
            await _groups.MergeAsync(topic).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_node.Stopping.IsCancellationRequested)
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
            ? (await list.ConfigureAwait(false)).FindOccupants(seats.Lease.Own, _node.Now.Elapsed)
            : null;
    }

    /// <inheritdoc cref="ISiblings.IsCurrent"/>
    public bool IsCurrent(TopicId topic, TimeSpan resumedAt, TimeSpan askInterval)
    {
        if (!_followed.TryGetValue(topic, out var followed))
        {
            return true;
        }

        var now = _node.Now.Elapsed;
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
        var (topic, askedAt) = (followed.Topic.Id, _node.Now.Elapsed);
        try
        {
            await (seats.Import?.WaitForAbsentSeatsAsync() ?? Task.CompletedTask)
                .ConfigureAwait(false);
            await frame.Calls
                .CallAsync<ImmutableArray<Receipt>>(
                    new MachineId.Topic(topic), call => new Signal.Follow(topic, call))
                .WaitAsync(_node.Stopping).ConfigureAwait(false);
            followed.NoteSuccess(askedAt, _node.Now.Elapsed);
        }
        catch (OperationCanceledException) when (_node.Stopping.IsCancellationRequested)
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
        frame.Topics.Has(followed.Topic.Id) && _followed[followed.Topic.Id] == followed
        && (!followed.FirstEnded.Task.IsCompleted || _node.Now.Elapsed < followed.WantedUntil);

    private async Task AttemptAsync(Followed followed)
    {
        var topic = followed.Topic.Id;
        await FollowAsync(followed).ConfigureAwait(false);
        if (!followed.FirstEnded.Task.IsCompleted)
        {
            await MergeGroupsAsync(topic).ConfigureAwait(false);
            followed.Stage = SiblingStage.Done;
            conditions.Check(topic);
            followed.FirstEnded.TrySetResult();
        }
    }

    private bool IsShared(TopicName topic) => topic is { IsPublic: true, IsInMemory: false }
        && (_node.Options.ScopeOf(topic) != TopicScope.Region || _node.Options.Region is not null);

    private sealed record Success(TimeSpan AskedAt, TimeSpan EndedAt);

    private sealed class Followed(TopicRef topic)
    {
        public TopicRef Topic => topic;

        public TaskCompletionSource FirstEnded { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SiblingStage Stage { get; set; } = SiblingStage.Asking;

        public Success? Last { get; private set; }

        /// <summary>Until when the job catches up for a step that waits.</summary>
        public TimeSpan WantedUntil { get; set; }

        public void NoteSuccess(TimeSpan askedAt, TimeSpan now) =>
            Last = Last?.AskedAt > askedAt ? Last : new(askedAt, now);
    }
}
