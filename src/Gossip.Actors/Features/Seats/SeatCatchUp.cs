using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>Catches up by asking the database, and by fetching from other seats what is missing.
/// </summary>
/// <remarks>
/// Callers that can wait catch up themselves. A job does it for the others: for readiness after a
/// start or a join, for a step that polls its gate, when a seat is found frozen, and to find out
/// whether a failure has ended.
/// </remarks>
internal sealed class SeatCatchUp(
    NodeContext node, SeatLease lease, SeatQuestions questions, SeatGroups groups,
    NodeOutputs outputs, MachineCalls calls, CarriedTopics topics, TopicConditions conditions)
    : ISeatCatchUp
{
    /// <summary>Most failures come from a seat that was deleted or trimmed after the question.
    /// </summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The job catches up once a second for a step that waits.</summary>
    private static readonly TimeSpan CurrentFor = 2 * SeatLease.RenewalInterval;

    private readonly ConcurrentDictionary<TopicId, Followed> _followed = new();

    /// <summary>The topics that the job looks at, with their running or last attempts.</summary>
    private readonly Dictionary<Followed, Task> _open = [];
    private readonly Lock _gate = new();
    private readonly Pulse _openings = new();
    private readonly SharedQuestion<SeatList> _list = new(_ => lease.Registry.ListAsync(default));

    private HashSet<SeatClaim> _frozen = [];
    private TimeSpan _foundFrozenAt;

    private bool UsesOneStore => lease.Own.Format == Seat.OneStoreFormat;

    /// <summary>Completes when the seats of an earlier release that are away have been imported.
    /// </summary>
    public Func<Task> WaitForImport { private get; set; } = () => Task.CompletedTask;

    private TimeSpan Timeout => node.Options.Times.CatchUpTimeout;

    public static SeatCatchUp Build(NodeFrame frame, SeatLease lease, TopicConditions conditions)
    {
        var (node, topics, outputs) = (frame.Node, frame.Topics, frame.Outputs);
        var questions = new SeatQuestions(node, lease, frame.Facts);
        var groups = new SeatGroups(
            node, lease.Registry.Reader, questions, topics, frame.Router, outputs.Calls)
        {
            Store = frame.Storage.Features.Database as SharedStore,
        };
        return new(node, lease, questions, groups, outputs, frame.Calls, topics, conditions);
    }

    public bool Covers(TopicId topic) => _followed.ContainsKey(topic);

    /// <summary>Starts a topic, and then its first catch-up.</summary>
    public async Task AddAsync(TopicRef topic, Func<Task> start)
    {
        var isShared = node.Options.ScopeOf(topic.Name) != TopicScope.Region
            || node.Options.Region is not null;
        if (topic.Name is not { IsPublic: true, IsInMemory: false } || !isShared)
        {
            await start().ConfigureAwait(false);
            return;
        }

        var fetch = new SeatFetch(node, lease.Registry.Reader, outputs, calls, topics, topic.Id);
        var followed = _followed[topic.Id] = new(topic, fetch);
        SetStage(followed, SeatStage.Asking);
        await start().ConfigureAwait(false);
        Open(followed);
    }

    /// <param name="jobs">The node's jobs.</param>
    /// <param name="nextView">Completes about every second while the database works.</param>
    public void Start(NodeJobs jobs, Func<Task> nextView) => jobs.Start(new(
        "seat-catch-up", "The node cannot catch up with the other seats", _ => AttemptOpenAsync())
    {
        Area = ProblemArea.Topic,
        NextChange = () => Task.WhenAny(_openings.Next, nextView()),
    });

    /// <summary>
    /// Waits for the first catch-ups, for at most the timeout. Readiness waits for the rest, so
    /// that a long history cannot make a start fail.
    /// </summary>
    public async Task WaitForFirstAsync(CancellationToken stop)
    {
        using var deadline = new CancellationTokenSource(Timeout, node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        var first = Task.WhenAll(_followed.Values.Select(followed => followed.FirstEnded.Task));
        await first.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
    }

    public Task<bool> CatchUpAsync(TopicId topic) =>
        !_followed.TryGetValue(topic, out var followed) ? Task.FromResult(true)

        // An attempt to fetch takes a while, so only the job makes one that is likely to fail.
        : followed is { CannotFetch: true, Failure: { } failure } && IsOverdue(failure)
            ? Task.FromResult(false)
        : CatchUpAsync(followed);

    public async Task<bool> TryCatchUpAsync(TopicId topic, CancellationToken stop)
    {
        try
        {
            return await CatchUpAsync(topic).ObserveFailure().WaitAsync(stop).ConfigureAwait(false);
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
            await groups.MergeAsync(_followed[topic].Topic).ConfigureAwait(false);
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

    public async Task<List<(string Name, string Traits)>> ReadActorNamesAsync()
    {
        List<(string, string)> names = [];
        foreach (var seat in lease.List.FindReadable(lease.Own)
            .Where(seat => seat.Application == lease.Own.Application))
        {
            try
            {
                names.AddRange(await lease.Registry.Reader
                    .ReadAsync(seat.Id, SqlConsumers.ActorNames, CancellationToken.None)
                    .ConfigureAwait(false));
            }
            catch (StoreException)
            {
                // The catch-up reports such a seat. It must not stop the start of the host.
            }
        }

        return names;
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

    public IEnumerable<NodeProblem> FindProblems()
    {
        List<(TopicName Topic, SeatFailure Failure)> overdue;
        lock (_gate)
        {
            overdue =
            [
                .. from followed in _open.Keys
                   let failure = followed.Failure
                   where failure is not null && IsOverdue(failure)
                   select (followed.Topic.Name, failure),
            ];
        }

        return overdue.OrderBy(one => one.Topic.Value, StringComparer.Ordinal)
            .GroupBy(one => one.Failure.Seat)
            .Select(seat => Describe(seat.First().Failure, seat.First().Topic, seat.Count() - 1));
    }

    private static NodeProblem Describe(SeatFailure failure, TopicName topic, int others) => new(
        NodeProblemCodes.SeatUnreadable,
        $"This instance cannot catch up with seat {failure.Seat} in topic '{topic}'"
        + (others > 0 ? $" and {others} more. " : ". ") + failure.Reason
        + " Steps that cannot be undone wait, and messages with a partition key can be out of "
        + "order.",
        failure.IsOfTables
            ? $"End the session that locks the tables {SeatSchema.Name}."
                + $"{SeatSchema.PrefixOf(failure.Seat)}*, or repair them."
            : "To see which entries wait, run: "
                + ShellCommand.Format("gossip topics show", [topic.Value]))
    {
        Subject = $"seat {failure.Seat}",
        Area = ProblemArea.Topic,
    };

    private bool IsOverdue(SeatFailure failure) => node.Now.Elapsed - failure.Since >= Timeout;

    private async Task<bool> CatchUpAsync(Followed followed)
    {
        try
        {
            return await RepeatAsync(followed).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }
        catch (StoreException e)
        {
            // The renewal reports a database that cannot be used.
            followed.Failure = null;
            throw CallErrors.Of(e);
        }
    }

    private async Task<bool> RepeatAsync(Followed followed)
    {
        while (true)
        {
            var askedAt = node.Now.Elapsed;
            if (await TryReachAsync(followed).ConfigureAwait(false) is not { } failure)
            {
                followed.NoteSuccess(askedAt, node.Now.Elapsed);
                return true;
            }

            failure = followed.NoteFailure(failure);
            Open(followed);
            if (IsOverdue(failure))
            {
                return false;
            }

            await Task.Delay(RetryDelay, node.Time, node.Stopping).ConfigureAwait(false);
        }
    }

    private async Task<SeatFailure?> TryReachAsync(Followed followed)
    {
        var (topic, fetch) = (followed.Topic, followed.Fetch);
        if (UsesOneStore)
        {
            await WaitForImport().ConfigureAwait(false);
            await FollowAsync(topic.Id).ConfigureAwait(false);
            return null;
        }

        SeatAnswer answer;
        try
        {
            answer = await questions.AskAsync(topic.Id).WaitAsync(node.Stopping)
                .ConfigureAwait(false);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Locked)
        {
            // The writer waits for maintenance on its own tables too.
            return SeatFailure.Of(lease.Own.Id, e, node.Now.Elapsed);
        }

        var failure = answer.Leads.Contains(topic.Id)
            ? await FetchAsync(followed, answer).ConfigureAwait(false)
            : null;
        followed.CannotFetch = failure is not null;
        var stored = answer.Found.Positions.GetValueOrDefault(topic.Id);
        if (!await fetch.WaitUntilReadableAsync(stored).ConfigureAwait(false))
        {
            lease.ThrowIfLost();
            failure ??= new(
                lease.Own.Id, "The topic has not loaded what it has stored.", node.Now.Elapsed);
        }

        return failure ?? answer.LatestFailure;
    }

    private Task<ImmutableArray<Receipt>> FollowAsync(TopicId topic) => calls
        .CallAsync<ImmutableArray<Receipt>>(
            new MachineId.Topic(topic), call => new Signal.Follow(topic, call))
        .WaitAsync(node.Stopping);

    private async Task<SeatFailure?> FetchAsync(Followed followed, SeatAnswer answer)
    {
        List<SeatLead> inScope = [];
        foreach (var seat in answer.Leads[followed.Topic.Id].GroupBy(lead => lead.Seat))
        {
            try
            {
                if (await questions.IsInScopeAsync(seat.Key, followed.Topic).ConfigureAwait(false))
                {
                    inScope.AddRange(seat);
                }
            }
            catch (StoreException e)
            {
                return SeatFailure.Of(seat.Key, e, node.Now.Elapsed);
            }
        }

        outputs.Facts.SeatStages.TryUpdate(followed.Topic.Id, SeatStage.Fetching, SeatStage.Asking);
        return await followed.Fetch.ReachAsync([.. inScope], answer.LatestFailure)
            .ConfigureAwait(false);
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
    /// Starts the attempts that are due without waiting for them, so that a long history holds up
    /// no other topic. Throws what has ended an earlier one unexpectedly.
    /// </summary>
    private Task AttemptOpenAsync()
    {
        NoticeFrozenSeats();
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

    /// <summary>
    /// Nobody takes a frozen seat to read it, but it can have the only copy of its last messages.
    /// </summary>
    private void NoticeFrozenSeats()
    {
        HashSet<SeatClaim> frozen = [.. outputs.Facts.Seats!.Frozen.Select(seat => seat.Claim)];
        if (!frozen.IsSubsetOf(_frozen))
        {
            _foundFrozenAt = node.Now.Elapsed;
            _followed.Values.ToList().ForEach(Open);
        }

        _frozen = frozen;
    }

    private bool NeedsAttempt(Followed followed) =>
        topics.Has(followed.Topic.Id) && _followed[followed.Topic.Id] == followed
        && (!followed.FirstEnded.Task.IsCompleted || followed.Failure is not null
            || node.Now.Elapsed < followed.WantedUntil || followed.Last?.AskedAt < _foundFrozenAt);

    private async Task AttemptAsync(Followed followed)
    {
        var topic = followed.Topic.Id;
        await CatchUpAsync(followed).ConfigureAwait(false);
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
            outputs.Facts.SeatStages[followed.Topic.Id] = stage;
        }
    }

    private sealed record Success(TimeSpan AskedAt, TimeSpan EndedAt);

    private sealed class Followed(TopicRef topic, SeatFetch fetch)
    {
        public TopicRef Topic => topic;

        public SeatFetch Fetch => fetch;

        public TaskCompletionSource FirstEnded { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Success? Last { get; private set; }

        /// <summary>What has kept every attempt since the last success from succeeding.</summary>
        public SeatFailure? Failure { get; set; }

        /// <summary>Whether the last attempt has failed to get entries that it knew of.</summary>
        public bool CannotFetch { get; set; }

        /// <summary>Until when the job catches up for a step that waits.</summary>
        public TimeSpan WantedUntil { get; set; }

        public void NoteSuccess(TimeSpan askedAt, TimeSpan now)
        {
            Last = Last?.AskedAt > askedAt ? Last : new(askedAt, now);
            Failure = null;
        }

        /// <summary>Returns the failure with the time at which it first occurred.</summary>
        public SeatFailure NoteFailure(SeatFailure failure) => Failure =
            Failure is { } earlier && earlier.Since < failure.Since
                ? failure with { Since = earlier.Since }
                : failure;
    }
}
