using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>This node's worker in the consumer group of one shared subscription.</summary>
/// <remarks>With a memory route, it works in the subscription's group in the memory topic.
/// </remarks>
internal sealed class SharedWorker(
    ListenerContext context, MqttJob.Starter startJob, SharedRelay relay, string filter,
    string startCursor, MemoryRoute? memory)
{
    private static readonly TimeSpan FetchWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private static readonly ConsumerGroupOptions Options = new()
    {
        JoinTimeout = TimeSpan.FromMilliseconds(500),
        LeaveTimeout = TimeSpan.FromSeconds(2),

        // MQTT has no dead letters, and it repeats a message only after a connection has ended.
        AckTimeout = Timeout.InfiniteTimeSpan,
        MaxAttempts = int.MaxValue,
    };

    private readonly SharedGroup _group = SharedGroup.Of(filter);
    private readonly string _names = TopicFilter.WithoutShare(filter);
    private readonly CancellationTokenSource _leaving = new();
    private readonly CancellationTokenSource _left = new();

    /// <summary>It is bounded by the messages that the group hands out at once.</summary>
    private readonly Channel<Settlement> _settlements = Channel.CreateUnbounded<Settlement>();

    /// <summary>Completes when a join in the memory topic has failed.</summary>
    private readonly TaskCompletionSource _retrying =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly List<long> _handled = [];
    private readonly List<long> _released = [];
    private bool _existed;

    /// <summary>In the memory topic, messages before this position may have had no subscriber.
    /// </summary>
    private long _firstWanted;

    public SharedMembers Members { get; } = new(context);

    /// <summary>Completes when the group will get all messages that are published later.</summary>
    /// <remarks>In the memory topic, it also completes when the first attempt fails.</remarks>
    public Task Joined { get; private set; } = Task.CompletedTask;

    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Starts after the previous worker has ended, as a node can have only one.</summary>
    public void Start(Task previous, Func<Task>? prepare)
    {
        var joining = JoinAsync(previous, prepare);
        var joined = WaitForGroupAsync(joining);
        Joined = memory is null ? joined : Task.WhenAny(joined, _retrying.Task);
        Ended = RunAsync(joining);
    }

    public void Leave() => _ = _leaving.CancelAsync();

    private async Task<ConsumerGroupWorker> JoinAsync(Task previous, Func<Task>? prepare)
    {
        await previous.ConfigureAwait(
            ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);

        // Other members may be waiting too, so the group is joined even if this fails.
        await (prepare?.Invoke() ?? Task.CompletedTask)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var joining = memory is null ? JoinGroupAsync() : JoinInMemoryAsync(memory);
        return await joining.ConfigureAwait(false);
    }

    /// <summary>Joins in a job, because the durable messages must not depend on this group.
    /// </summary>
    private async Task<ConsumerGroupWorker> JoinInMemoryAsync(MemoryRoute route)
    {
        await route.Opened.WaitAsync(_leaving.Token).ConfigureAwait(false);
        ConsumerGroupWorker? worker = null;
        var job = MqttJob.Once("shared-join", "join a group in its memory topic", async _ =>
        {
            try
            {
                worker = await JoinGroupAsync().ConfigureAwait(false);
            }
            catch (Exception)
            {
                _retrying.TrySetResult();
                throw;
            }
        });
        await startJob(job, _leaving.Token).ConfigureAwait(false);
        return worker ?? throw new OperationCanceledException();
    }

    private async Task<ConsumerGroupWorker> JoinGroupAsync()
    {
        var (groups, topic) = (context.Node.Groups, memory?.Topic ?? context.Options.Topic);
        _existed = groups.Find(topic, _group.Name) is { Workers: [] };
        var finding = memory is null ? FindStartAsync() : SkipToPresentAsync(topic);
        var start = await finding.ConfigureAwait(false);
        var options = Options with { Start = start, WorkerName = relay.WorkerName };
        return await groups.JoinAsync(topic, _group.Name, options).ConfigureAwait(false);
    }

    /// <summary>Nothing in the memory topic waits for a group that has no members.</summary>
    private async Task<StartAt> SkipToPresentAsync(string topic)
    {
        var end = await context.Node.ResolveStartAsync(topic, StartAt.Now).ConfigureAwait(false);
        _firstWanted = end.Position.Position;
        return StartAt.After(await end.GetCursorAsync().ConfigureAwait(false));
    }

    /// <summary>
    /// Returns where the group begins if it does not exist. It takes over the messages that still
    /// wait in the keyed group of the same subscription.
    /// </summary>
    private async Task<StartAt> FindStartAsync()
    {
        try
        {
            var inherited = await context.Node.Groups
                .GetCursorAsync(context.Options.Topic, _group.KeyedName).ConfigureAwait(false);
            var start = StartAt.After(inherited ?? startCursor);
            await context.Node.ResolveStartAsync(context.Options.Topic, start)
                .ConfigureAwait(false);
            return start;
        }
        catch (GossipException e) when (MessageStore.IsUnusableCursor(e))
        {
            return StartAt.Beginning;
        }
    }

    private async Task WaitForGroupAsync(Task<ConsumerGroupWorker> joining)
    {
        var topic = (await joining.ConfigureAwait(false)).Topic;
        while (!_existed && context.Node.Groups.Find(topic, _group.Name)?.Workers
            .Any(SharedGroup.HasJoined) != true)
        {
            await Task.Delay(PollInterval, context.Time, _leaving.Token).ConfigureAwait(false);
        }
    }

    private async Task RunAsync(Task<ConsumerGroupWorker> joining)
    {
        var worker = await joining.ConfigureAwait(false);
        var settle = MqttJob.Continuous(
            "shared-settle", "acknowledge shared messages", stop => SettleAsync(worker, stop));
        var fetch = MqttJob.Continuous(
            "shared-fetch", "fetch shared messages", stop => FetchAsync(worker, stop));
        var settling = startJob(settle, _left.Token);
        await startJob(fetch, _leaving.Token).ConfigureAwait(false);
        await worker.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _left.CancelAsync().ConfigureAwait(false);
        await settling.ConfigureAwait(false);
    }

    private async Task FetchAsync(ConsumerGroupWorker worker, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var page = await worker.FetchAsync(OutboundWindow.CountMax, FetchWait, stop)
                .ConfigureAwait(false);
            foreach (var fetched in page)
            {
                Dispatch(worker.Topic, fetched);
            }

            // A stalled member is left alone if nobody else could take its messages.
            if (Members.Count > 1 || (page.Count == 0
                && context.Node.Groups.Find(worker.Topic, _group.Name) is { Workers.Count: > 1 }))
            {
                Members.CloseStalled();
            }
        }
    }

    private Publication? Read(Message<ReadOnlyMemory<byte>> message) => memory switch
    {
        null => Publication.Of(message, message.Value),
        { IsUsable: true } when message.Position.Position >= _firstWanted =>
            Publication.OfMemory(message, message.Value),
        _ => null,
    };

    private void Dispatch(string topic, FetchedMessage fetched)
    {
        var (token, message) = (fetched.Token, Read(fetched.Message));
        if (message is null || !TopicFilter.Matches(_names, message.Name)
            || SystemNames.IsFigure(message.Name))
        {
            Settle(null, isHandled: true);
        }
        else if (!Members.TryDeliver(filter, message, Settle))
        {
            _ = RelayAsync(topic, token, fetched.Message.Id, message);
        }

        void Settle(ActiveSession? member, bool isHandled) =>
            _settlements.Writer.TryWrite(new(token, isHandled, member));
    }

    private async Task RelayAsync(string topic, long token, string id, Publication message)
    {
        var isHandled = false;
        try
        {
            // An offer outlasts the last member, or the other node would deliver the message twice.
            isHandled = Members.Count > 0 && await relay
                .PassAsync(topic, filter, id, message, Members, _left.Token)
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            context.Reports.ReportFailure(SharedRelay.Work, e);
        }

        _settlements.Writer.TryWrite(new(token, isHandled, null));
    }

    /// <summary>The lists outlast a failure, because a lost token would block its bucket.</summary>
    private async Task SettleAsync(ConsumerGroupWorker worker, CancellationToken stop)
    {
        do
        {
            while (_settlements.Reader.TryRead(out var settlement))
            {
                (settlement.IsHandled ? _handled : _released).Add(settlement.Token);
                if (settlement.Member is { } member)
                {
                    Members.NoteSettled(member);
                }
            }

            if (_handled.Count > 0)
            {
                await worker.AcknowledgeAsync(_handled, stop).ConfigureAwait(false);
                _handled.Clear();
            }

            if (_released.Count > 0)
            {
                await worker.ReleaseAsync(_released, stop).ConfigureAwait(false);
                _released.Clear();
            }
        }
        while (await _settlements.Reader.WaitToReadAsync(stop).ConfigureAwait(false));
    }

    private readonly record struct Settlement(long Token, bool IsHandled, ActiveSession? Member);
}
