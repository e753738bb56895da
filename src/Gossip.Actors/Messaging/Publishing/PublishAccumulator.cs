using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Passes calls on to their topics, in order. A publish goes at once if its topic has none to
/// answer; else it waits with others until all are answered or they fill an entry, as in Nagle's
/// algorithm. They would share a commit anyway, and so they share a message too.
/// </summary>
/// <remarks>
/// The callers of an early push return only when a peer has answered too, which is shortly after
/// the commit. Further calls of that kind wait for them, so that all share the next entry.
/// </remarks>
/// <param name="router">Reaches the topics.</param>
/// <param name="calls">Takes their answers.</param>
/// <param name="room">Has a place taken for each call, which is released with the answer.</param>
/// <param name="time">Times the commits, and the wait for returning callers.</param>
/// <param name="gatherMax">The longest such wait.</param>
internal sealed class PublishAccumulator(
    SignalRouter router, PendingCalls calls, SemaphoreSlim room, TimeProvider time,
    TimeSpan gatherMax)
{
    /// <summary>A peer that needs more than so many times the commit is not waited for.</summary>
    private const int GatherCommits = 2;

    private readonly Lock _gate = new();

    /// <summary>The topics that have batches to answer.</summary>
    private readonly Dictionary<TopicId, Backlog> _backlogs = [];

    private volatile GossipException? _closed;

    /// <summary>Why calls are refused; null while they are taken.</summary>
    public GossipException? Closed => _closed;

    /// <summary>Runs an action once the callers that were just answered have continued.</summary>
    public Action<Action> AfterCallers { get; init; } = static action =>
        ThreadPool.UnsafeQueueUserWorkItem(static run => run(), action, preferLocal: false);

    /// <summary>Sends all that waits, and refuses what comes later.</summary>
    public void Close(GossipException reason)
    {
        lock (_gate)
        {
            _closed = reason;
            _backlogs.Keys.ToList().ForEach(Flush);
        }
    }

    public void Add(TopicId topic, IPublishCall call, ReadOnlySpan<Payload> payloads)
    {
        lock (_gate)
        {
            if (_closed is { } reason)
            {
                room.Release();
                call.Fail(reason);
                return;
            }

            if (!_backlogs.TryGetValue(topic, out var backlog)
                || backlog.Unsent?.TryAdd(call, payloads) != true)
            {
                Flush(topic);
                backlog = _backlogs[topic] = backlog ?? new();
                (backlog.Unsent = new()).TryAdd(call, payloads);
            }

            FlushIfDue(topic);
        }
    }

    /// <summary>
    /// Completes when the topic's running batch is answered, and its callers have continued.
    /// </summary>
    public Task WaitForAnswerAsync(TopicId topic)
    {
        lock (_gate)
        {
            if (_backlogs.GetValueOrDefault(topic) is not { Unanswered: > 0 } backlog)
            {
                return Task.CompletedTask;
            }

            backlog.Answered ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return backlog.Answered.Task;
        }
    }

    /// <summary>Lets the calls that an action adds share a batch, also in an idle topic.</summary>
    public void Gather(TopicId topic, Action add)
    {
        lock (_gate)
        {
            _backlogs.TryAdd(topic, new());
            _backlogs[topic].Unanswered++;
        }

        try
        {
            add();
        }
        finally
        {
            Continue(topic);
        }
    }

    /// <summary>Sends a call that cannot be part of a batch, after those that wait.</summary>
    public Task<ImmutableArray<Receipt>> SendAsync(TopicId topic, Func<CallId, Signal.Called> ask)
    {
        lock (_gate)
        {
            if (_closed is { } reason)
            {
                room.Release();
                return Task.FromException<ImmutableArray<Receipt>>(reason);
            }

            Flush(topic);
            return SendAsync(topic, ask, _ => room.Release());
        }
    }

    /// <summary>Sends the calls that need not wait any longer, and forgets an idle topic.</summary>
    private void FlushIfDue(TopicId topic)
    {
        switch (_backlogs.GetValueOrDefault(topic))
        {
            case { Unanswered: 0, Returning: 0, Unsent: null }:
                _backlogs.Remove(topic);
                break;
            case { Unanswered: 0 } and ({ Returning: 0 } or { Unsent.AllowsEarlyPush: false }):
                Flush(topic);
                break;
        }
    }

    private void Flush(TopicId topic)
    {
        if (_backlogs.GetValueOrDefault(topic) is { Unsent: { } batch } backlog)
        {
            (backlog.Unsent, backlog.Unanswered) = (null, backlog.Unanswered + 1);
            var sentAt = time.GetTimestamp();
            _ = SendAsync(
                topic,
                call => new Signal.Publish(topic, call, batch.Payloads)
                {
                    AllowsEarlyPush = batch.AllowsEarlyPush,
                },
                answer => OnAnswer(topic, batch, time.GetElapsedTime(sentAt), answer));
        }
    }

    private Task<ImmutableArray<Receipt>> SendAsync(
        TopicId topic, Func<CallId, Signal.Called> ask, Action<Task<ImmutableArray<Receipt>>> ended)
    {
        var (call, answer) = calls.Begin(new MachineId.Topic(topic), ended);
        router.Tell(ask(call));
        return answer;
    }

    /// <summary>What waited behind a batch that failed fails too: it must not overtake.</summary>
    private void OnAnswer(
        TopicId topic, PublishBatch batch, TimeSpan took, Task<ImmutableArray<Receipt>> answer)
    {
        bool gathers;
        lock (_gate)
        {
            var backlog = _backlogs[topic];
            if (answer.IsFaulted && backlog.Unsent is { } unsent)
            {
                backlog.Unsent = null;
                End(unsent, answer);
            }

            // Callers in a loop publish again at once. If the waiting calls went ahead of them, the
            // callers would stay in two groups, and each would wait for the other's commit.
            gathers = batch.Calls + (backlog.Unsent?.Calls ?? 0) > 1;
            if (!gathers)
            {
                Continue(topic);
            }
            else if (batch.AllowsEarlyPush)
            {
                _ = AwaitReturnAsync(topic, backlog, batch, took);
            }
        }

        End(batch, answer);
        if (gathers)
        {
            AfterCallers(() => Continue(topic));
        }
    }

    /// <summary>Counts a batch as answered, and sends what waits if it was the last.</summary>
    private void Continue(TopicId topic)
    {
        lock (_gate)
        {
            var backlog = _backlogs[topic];
            backlog.Unanswered--;
            backlog.Answered?.SetResult();
            backlog.Answered = null;
            FlushIfDue(topic);
        }
    }

    /// <summary>Counts the callers of a batch as returning. Call it under the lock.</summary>
    private async Task AwaitReturnAsync(
        TopicId topic, Backlog backlog, PublishBatch batch, TimeSpan commitTime)
    {
        backlog.Returning++;

        // Timers count whole milliseconds.
        var limit = Math.Min(
            Math.Ceiling(GatherCommits * commitTime.TotalMilliseconds),
            gatherMax.TotalMilliseconds);
        await batch.WhenCallersContinue().WaitAsync(TimeSpan.FromMilliseconds(limit), time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            backlog.Returning--;
            FlushIfDue(topic);
        }
    }

    private void End(PublishBatch batch, Task<ImmutableArray<Receipt>> answer)
    {
        room.Release(batch.Calls);
        batch.End(answer);
    }

    private sealed class Backlog
    {
        public int Unanswered { get; set; }

        /// <summary>Answered batches whose callers are expected to publish again soon.</summary>
        public int Returning { get; set; }

        public PublishBatch? Unsent { get; set; }

        /// <summary>Is set while somebody waits for the next answer.</summary>
        public TaskCompletionSource? Answered { get; set; }
    }
}
