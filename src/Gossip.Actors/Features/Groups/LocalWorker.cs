using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// This node's worker in one consumer group, as the rest of the node uses it: fetch, settle, leave.
/// Thread-safe.
/// </summary>
#pragma warning disable CA1001 // Its token source may be used by a handler that never returns.
internal sealed class LocalWorker(
    NodeContext node, GroupDirectory directory, GroupCalls calls, GroupTopicReader reader,
    GroupId id, TopicName topic, ConsumerGroupOptions options, TypeSelection types,
    HandlerPool? sharedPool, ulong run) : IFetchingWorker
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _abort = new();
    private readonly CancellationTokenSource _leaving = new();
    private readonly TaskCompletionSource _left =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly ConcurrentDictionary<ulong, bool> _unknownTypes = new();
    private int _isLeaving;

    public GroupId Id => id;

    public TopicName Topic => topic;

    public ConsumerGroupOptions Options => options;

    public WorkerSettings Settings { get; } = options.ToSettings(node.Self.Did) with
    {
        Types = types,
        SharedPool = sharedPool,
        Run = run,
        NodeName = node.Options.NodeName,
        StartsPaused = GroupPausing.StartsPaused(id, options, node.Options),
        LabelOf = MessageLabel.Of,
    };

    /// <summary>Null if a new group begins with the oldest message.</summary>
    public GroupStartFinder? Start { get; init; }

    /// <summary>What its handler has thrown last; null if it has never failed.</summary>
    public string? LastError { get; set; }

    public MissingKeys MissingKeys { get; } = new(node);

    public bool BelongsToPattern => sharedPool is not null;

    public bool IsLeaving => Volatile.Read(ref _isLeaving) != 0;

    /// <summary>Is canceled when the worker no longer waits for its handlers.</summary>
    public CancellationToken Aborted => _abort.Token;

    public static string IdOf(GroupDelivery delivery) =>
        MessageOrigin.IdOf(delivery.Entry.Entry.Id, delivery.Index);

    /// <exception cref="GossipException">group-joined, groups-too-many, stopped.</exception>
    public async Task JoinAsync()
    {
        if (!directory.TryAdd(this))
        {
            throw new GossipException(
                "group-joined",
                $"This node already runs a worker of the consumer group '{id.Name}' of topic "
                + $"'{topic}'. A node runs one worker for each group.");
        }

        try
        {
            directory.ThrowIfClosed();
            await calls.CallAsync<int>(call => new GroupCall.Join(id, call, Settings))
                .ConfigureAwait(false);
        }
        catch (GossipException)
        {
            directory.Remove(this);
            throw;
        }
    }

    /// <inheritdoc cref="GroupCall.WaitForWork"/>
    public Task WaitForWorkAsync() =>
        calls.CallAsync<int>(call => new GroupCall.WaitForWork(id, call));

    public async Task<FetchedBatch> FetchAsync(int messagesMax, TimeSpan wait) =>
        new(topic, await FetchAsync(messagesMax, wait, isForHandler: false).ConfigureAwait(false));

    /// <param name="messagesMax">The most messages in the answer.</param>
    /// <param name="wait">How long to wait for the first one.</param>
    /// <param name="isForHandler">A handler takes one bucket, for as long as it needs.</param>
    public async Task<ImmutableArray<GroupDelivery>> FetchAsync(
        int messagesMax, TimeSpan wait, bool isForHandler)
    {
        for (var until = node.Now.Elapsed + wait; !IsLeaving; wait = until - node.Now.Elapsed)
        {
            var fetched = await calls.CallAsync<ImmutableArray<GroupDelivery>>(call =>
                new GroupCall.Fetch(id, call, messagesMax, wait)
                {
                    IsForHandler = isForHandler,
                    AckTimeout = isForHandler || options.AckTimeout == Timeout.InfiniteTimeSpan
                        ? null
                        : options.AckTimeout,
                }).ConfigureAwait(false);
            try
            {
                var count = await CountPresentAsync(fetched).ConfigureAwait(false);
                var present = count == fetched.Length ? fetched : fetched[..count];
                var unexpired = await FinishExpiredAsync(present).ConfigureAwait(false);
                if (!unexpired.IsEmpty || fetched.IsEmpty)
                {
                    LogIfInterrupted(unexpired);
                    return unexpired;
                }
            }
            catch (OperationCanceledException) when (IsLeaving)
            {
                await ReturnAsync(fetched).ConfigureAwait(false);
            }
            catch (Exception)
            {
                await ReturnAsync(fetched).ConfigureAwait(false);
                throw;
            }
        }

        return [];
    }

    /// <summary>
    /// Gives back what is unsettled of a batch that cannot be passed on. If that fails, the actor
    /// has failed, and its successor delivers the messages again.
    /// </summary>
    public async Task ReturnAsync(ImmutableArray<GroupDelivery> batch)
    {
        Task returning = SettleAsync(
            [.. batch.Select(each => new Settlement(each.Token, DeliveryOutcome.Returned))]);
        await returning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns the number of tokens that were still valid.</summary>
    public Task<int> SettleAsync(ImmutableArray<Settlement> settlements)
    {
        var group = directory[id];
        foreach (var (_, outcome, _) in settlements)
        {
            if (outcome is DeliveryOutcome.Handled or DeliveryOutcome.Failed)
            {
                group.Count(
                    outcome == DeliveryOutcome.Failed ? GroupCounter.Failed : GroupCounter.Handled,
                    1);
            }
        }

        return calls.CallAsync<int>(call => new GroupCall.Settle(id, call, settlements));
    }

    public Task LeaveAsync() => LeaveAsync(TimeSpan.MaxValue);

    /// <summary>Completes when the connected members and the store have its progress.</summary>
    /// <param name="graceMax">A limit on <see cref="ConsumerGroupOptions.LeaveTimeout"/>.</param>
    public async Task LeaveAsync(TimeSpan graceMax)
    {
        if (Interlocked.Exchange(ref _isLeaving, 1) == 0)
        {
            var grace = options.LeaveTimeout < graceMax ? options.LeaveTimeout : graceMax;
            var abortTimer = _abort.BeginCancelAfter(grace, node.Time);
            await _leaving.CancelAsync().ConfigureAwait(false);

            // A canceled handler gets a moment to return. If the call fails, the worker has ended
            // with its state machine.
            Task leave = calls.CallAsync<int>(call => new GroupCall.Leave(id, call, grace * 1.5));
            await leave.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var running in directory.Handlers.Of(this))
            {
                node.Logger.HandlerAbandoned(
                    id.Name, topic, IdOf(running), MessageLabel.Of(running));
            }

            if (!directory.Handlers.Of(this).Any())
            {
                // The timer would otherwise outlive the node.
                abortTimer.Dispose();
            }

            await directory.FlushAsync().ConfigureAwait(false);
            directory.Remove(this);
            _left.SetResult();
        }

        await _left.Task.ConfigureAwait(false);
    }

    /// <summary>Counts a message of an unknown type, and logs the first of each type.</summary>
    public void ReportSkipped(GroupDelivery delivery, UnreadableMessageException reason)
    {
        directory[id].Count(GroupCounter.Skipped, 1);
        if (IsFirstOfType(reason))
        {
            node.Logger.GroupSkipsUnknownType(id.Name, topic, IdOf(delivery), reason.ReasonForLog);
        }
    }

    /// <summary>Says once for each unknown type how to skip its messages.</summary>
    public void AdviseSkipping(GroupDelivery delivery, UnreadableMessageException reason)
    {
        if (IsFirstOfType(reason))
        {
            node.Logger.GroupFailsAtUnknownType(
                id.Name, topic, IdOf(delivery), MessageLabel.Of(delivery));
        }
    }

    /// <summary>Authors choose the names, so only a limited number of them is remembered.</summary>
    private bool IsFirstOfType(UnreadableMessageException reason)
    {
        var type = Buckets.HashOf(reason.TypeName ?? "");
        return !_unknownTypes.ContainsKey(type) && _unknownTypes.Count < TypeSelection.TypesMax
            && _unknownTypes.TryAdd(type, true);
    }

    /// <summary>Adds expired messages to the group's progress, and returns the others.</summary>
    private async ValueTask<ImmutableArray<GroupDelivery>> FinishExpiredAsync(
        ImmutableArray<GroupDelivery> fetched)
    {
        HashSet<long>? expired = null;
        foreach (var delivery in fetched)
        {
            var message = delivery.Entry.Payloads[delivery.Index];
            if (message.HeaderOf(MessageExpiry.Header) is null)
            {
                continue;
            }

            var postponement = await reader.Expiry
                .PrepareAsync(delivery.Entry.Entry, _leaving.Token).ConfigureAwait(false);
            message = MessageExpiry.Postpone(message, postponement);
            if (reader.Expiry.PassesOver(message, decidesForOthers: true))
            {
                expired ??= [];
                expired.Add(delivery.Token);
            }
        }

        if (expired is null)
        {
            return fetched;
        }

        ImmutableArray<Settlement> finished =
            [.. expired.Order().Select(token => new Settlement(token, DeliveryOutcome.Handled))];
        await calls.CallAsync<int>(call => new GroupCall.Settle(id, call, finished))
            .ConfigureAwait(false);
        return fetched.RemoveAll(delivery => expired.Contains(delivery.Token));
    }

    /// <summary>Such a message is always given out alone.</summary>
    private void LogIfInterrupted(ImmutableArray<GroupDelivery> fetched)
    {
        if (fetched is [{ WasInterrupted: true } delivery])
        {
            node.Logger.AttemptInterrupted(
                id.Name, topic, IdOf(delivery), MessageLabel.Of(delivery), delivery.Attempt);
        }
    }

    /// <summary>
    /// Counts the messages before the first that was removed, and gives back the rest. That one
    /// makes its bucket read again only once it is the first, so that the messages before it keep
    /// their count of attempts.
    /// </summary>
    private async ValueTask<int> CountPresentAsync(ImmutableArray<GroupDelivery> fetched)
    {
        var (count, first) = (0, DeliveryOutcome.Returned);
        try
        {
            while (count < fetched.Length && !await reader
                .IsRemovedAsync(id.Topic, fetched[count].Entry, fetched[count].Index, default)
                .ConfigureAwait(false))
            {
                count++;
            }

            first = count == 0 ? DeliveryOutcome.Removed : first;
        }
        catch (GossipException) when (count > 0)
        {
            // The next fetch reports the error.
        }
        finally
        {
            if (count < fetched.Length)
            {
                await SettleAsync(
                [
                    new(fetched[count].Token, first),
                    .. fetched.Skip(count + 1)
                        .Select(rest => new Settlement(rest.Token, DeliveryOutcome.Returned)),
                ]).ConfigureAwait(false);
            }
        }

        return count;
    }
}
