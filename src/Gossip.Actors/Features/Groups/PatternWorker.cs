using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Runs an ordinary worker in each topic that matches a pattern. The topics that have messages take
/// turns with one set of handlers, or with the callers that fetch. Thread-safe.
/// </summary>
internal sealed class PatternWorker(
    NodeContext node, MatchingTopics topics, string group, PatternWorker.Join join)
    : IFetchingWorker
{
    private readonly CancellationTokenSource _leaving = new();
    private readonly ConcurrentDictionary<JoinedTopic, PatternMember> _members = new();
    private readonly TurnQueue<PatternMember> _turns = new();
    private Task _running = Task.CompletedTask;
    private TimeSpan _graceMax = TimeSpan.MaxValue;

    public delegate Task<LocalWorker> Join(
        JoinedTopic topic, StartAt start, CancellationToken stop);

    public bool IsLeaving =>
        _leaving.IsCancellationRequested || node.Stopping.IsCancellationRequested;

    /// <summary>The group in each matching topic, also before its worker has started.</summary>
    public IEnumerable<GroupId> Groups =>
        IsLeaving ? [] : topics.Current.Select(topic => new GroupId(topic.Id, group));

    /// <summary>Completes when each present topic has a worker or has failed to get one.</summary>
    /// <param name="start">Applies to the present topics. Later ones are handled in full.</param>
    public async Task StartAsync(StartAt start)
    {
        var firstJoins = topics.Initial.ToDictionary(
            topic => topic,
            _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _running = RunAsync(topic => stop =>
        {
            var first = firstJoins.GetValueOrDefault(topic);
            return WorkInAsync(topic, JoinAsync(topic, first, stop), stop);
        });

        // A job that ends before its first attempt never joins.
        var joins = firstJoins.Select(first => first.Value.Task.WaitAsync(first.Key.Left));
        await Task.WhenAny(Task.WhenAll(joins), _running).ConfigureAwait(false);

        async Task<LocalWorker> JoinAsync(
            JoinedTopic topic, TaskCompletionSource? first, CancellationToken stop)
        {
            try
            {
                var isFirst = first is { Task.IsCompleted: false };
                return await join(topic, isFirst ? start : StartAt.Beginning, stop)
                    .ConfigureAwait(false);
            }
            finally
            {
                first?.TrySetResult();
            }
        }
    }

    /// <summary>Handles one batch after another, until the worker has left.</summary>
    public async Task RunHandlerAsync<T>(
        Func<int> fetchSize, Func<LocalWorker, HandlerLoop<T>> createLoop, CancellationToken stop)
        where T : notnull
    {
        while (await NextBatchAsync(fetchSize(), isForHandler: true, stop)
            .ConfigureAwait(false) is var (member, batch))
        {
            try
            {
                await createLoop(member.Worker).RunOnceAsync(batch).ConfigureAwait(false);
            }
            catch (Exception)
            {
                await member.Worker.ReturnAsync(batch).ConfigureAwait(false);
                throw;
            }
            finally
            {
                member.EndHandler();
            }
        }
    }

    public async Task<FetchedBatch> FetchAsync(int messagesMax, TimeSpan wait)
    {
        using var late = new CancellationTokenSource(wait, node.Time);
        return await NextBatchAsync(messagesMax, isForHandler: false, late.Token)
            .ConfigureAwait(false) is var (member, batch)
            ? new(member.Worker.Topic, batch)
            : new(default, []);
    }

    public async Task<int> SettleAsync(ImmutableArray<Settlement> settlements)
    {
        var valid = 0;
        foreach (var (_, member) in _members)
        {
            if (settlements.Where(each => member.MayHaveIssued(each.Token)).ToImmutableArray()
                is { IsEmpty: false } own)
            {
                valid += await member.Worker.SettleAsync(own).ConfigureAwait(false);
            }
        }

        return valid;
    }

    public async Task LeaveAsync(TimeSpan graceMax)
    {
        _graceMax = graceMax;
        await _leaving.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync(Func<JoinedTopic, MatchingTopics.Reader> createReader)
    {
        await topics.RunAsync($"Consumer group '{group}'", group, createReader, _leaving.Token)
            .ConfigureAwait(false);
        _turns.Complete();
    }

    private async Task WorkInAsync(
        JoinedTopic topic, Task<LocalWorker> joining, CancellationToken stop)
    {
        while (true)
        {
            var member = new PatternMember(node, await joining.ConfigureAwait(false));
            _members[topic] = member;
            try
            {
                await member.OfferWorkAsync(_turns, stop).ConfigureAwait(false);
            }
            finally
            {
                await member.Worker.LeaveAsync(_graceMax).ConfigureAwait(false);
                _members.TryRemove(topic, out _);
            }

            // The node has stopped the worker in order to leave the topic, which can still fail.
            joining = join(topic, StartAt.Beginning, stop);
        }
    }

    /// <summary>Returns null if the wait is canceled, or the worker has left.</summary>
    private async Task<(PatternMember, ImmutableArray<GroupDelivery>)?> NextBatchAsync(
        int messagesMax, bool isForHandler, CancellationToken stop)
    {
        try
        {
            while (await _turns.NextAsync(stop).ConfigureAwait(false) is { } turn)
            {
                using (turn)
                {
                    if (await turn.Item.FetchAsync(messagesMax, isForHandler).ConfigureAwait(false)
                        is { IsEmpty: false } batch)
                    {
                        return (turn.Item, batch);
                    }
                }
            }

            return null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
