using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Actors.Api;

/// <summary>
/// Finds out whether a node has work left. It waits in real time, because the clock of a test may
/// stand still. Thread-safe.
/// </summary>
internal sealed class IdleWait(
    GossipNode node, DeliveryWatermarks watermarks, MachineCalls calls,
    IEnumerable<Task> consumerStarts)
{
    /// <summary>Allows for a busy build server, and for a node that waits for members in vain.
    /// </summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    public const string StillPublishing = "Messages are still being published.";

    private const string ConsumersNotStarted = "The host has not started its consumers.";

    /// <summary>A hub can have thousands of topics, and the message must stay readable.</summary>
    private const int NamedMax = 20;

    /// <summary>Each look queries the outboxes, so it must leave them time for their work.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private ImmutableList<Outbox> _outboxes = [];
    private ImmutableList<(Task Started, string Description)> _starts =
        [(Task.WhenAll(consumerStarts), ConsumersNotStarted)];

    /// <summary>Finds messages that are due, but have not been published.</summary>
    public delegate Task<IEnumerable<PendingWork>> Outbox(CancellationToken stop);

    public static Task PauseAsync(CancellationToken stop) =>
        Task.Delay(PollInterval, RealTime.Clock, stop);

    /// <summary>Counts the start of a consumer as work, because it has no lag before that.
    /// </summary>
    public void AddStart(Task started, string description) =>
        ImmutableInterlocked.Update(ref _starts, all => all.Add((started, description)));

    public void AddOutbox(Outbox outbox) =>
        ImmutableInterlocked.Update(ref _outboxes, all => all.Add(outbox));

    public void RemoveOutbox(Outbox outbox) =>
        ImmutableInterlocked.Update(ref _outboxes, all => all.Remove(outbox));

    public async Task WaitAsync(TimeSpan timeout, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(timeout, RealTime.Clock);
        using var any =
            CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token, node.Stopping);
        List<string> left = ["Its store, an outbox or a member has not answered."];
        try
        {
            while ((left = await ConfirmIdleAsync(any.Token).ConfigureAwait(false)).Count > 0)
            {
                await PauseAsync(any.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException e) when (any.IsCancellationRequested)
        {
            var more = left.Count > NamedMax ? $" There are {left.Count - NamedMax} more." : "";
            var work = string.Join(' ', left.Take(NamedMax)) + more;
            var seconds = timeout.TotalSeconds.ToString(CultureInfo.InvariantCulture);
            throw stop.IsCancellationRequested
                ? new OperationCanceledException($"The node is not idle yet. {work}", e, stop)
                : late.IsCancellationRequested
                    ? new TimeoutException($"The node is not idle after {seconds} s. {work}")
                    : CallErrors.Stopped;
        }
    }

    /// <summary>
    /// Describes the work that the node can see. Consumers come first, because a handler has saved
    /// its rows and schedules before its message counts as finished.
    /// </summary>
    public async Task<List<string>> FindWorkAsync(CancellationToken stop)
    {
        if (_starts.FindAll(start => !start.Started.IsCompleted) is [_, ..] pending)
        {
            return [.. pending.Select(start => start.Description).Distinct()];
        }

        List<string> work = [.. FindCatchUps()];
        work.AddRange(await node.Groups.DescribeUnfinishedAsync(stop).ConfigureAwait(false));
        work.AddRange(
            from actor in node.Actors()
            where actor.Lag > 0 || actor.State != TopicActorState.Running
            select $"The actor '{actor.Name}' of topic '{actor.Topic}' is "
                + $"{EnumText<TopicActorState>.Of(actor.State)}, and has a lag of {actor.Lag}.");
        work.AddRange(await FindUnpublishedAsync(_ => true, stop).ConfigureAwait(false));
        return work;
    }

    /// <summary>Whether members, outboxes or schedules are about to add to some topics.</summary>
    public async Task<bool> ExpectsMessagesAsync(
        Func<TopicName, bool> selects, CancellationToken stop)
    {
        var topics = node.JoinedTopics.Where(topic => selects(topic.Name)).ToList();
        if (topics.Exists(topic => node.Conditions.Check(topic.Id).IsAwaitingMessages)
            || await FindUnpublishedAsync(selects, stop).ConfigureAwait(false) is [_, ..])
        {
            return true;
        }

        var membersCanPublish = !_outboxes.IsEmpty
            || topics.Exists(t => node.Find(CompanionTopics.SchedulesOf(t.Id).Name) is not null);
        return membersCanPublish
            && await FetchFromMembersAsync(stop).ConfigureAwait(false) is [_, ..];
    }

    /// <summary>Describes the due messages of some topics.</summary>
    public async Task<List<string>> FindUnpublishedAsync(
        Func<TopicName, bool> selects, CancellationToken stop)
    {
        List<PendingWork> found = [];
        foreach (var outbox in _outboxes)
        {
            found.AddRange(await outbox(stop).ConfigureAwait(false));
        }

        found.AddRange(
            await node.DelayedMessages.FindPendingWorkAsync(selects, stop).ConfigureAwait(false));
        return found.FindAll(work => work.Topic is not { } topic || selects(topic))
            .ConvertAll(work => work.Description);
    }

    /// <summary>
    /// Fetches what the connected members have, and describes the failures. A member may have
    /// published a row or a handler's result, of which this node knows only that it is done.
    /// </summary>
    private async Task<List<string>> FetchFromMembersAsync(CancellationToken stop)
    {
        var members = node.Contact.Links.Values.Select(link => link.Member).Distinct();
        var rounds = await Task
            .WhenAll(members.Select(member => calls.SyncAsync(member, method: null, stop)))
            .ConfigureAwait(false);
        return
        [
            .. from round in rounds.SelectMany(results => results)
               where !round.IsEqual
               select $"The comparison with the member {round.Did} has failed: {round.Outcome}.",
        ];
    }

    /// <summary>
    /// Work can move from a part that has not been asked yet to one that has. So the node is idle
    /// only if two looks find nothing, and no consumer has got a message in between.
    /// </summary>
    private async Task<List<string>> ConfirmIdleAsync(CancellationToken stop)
    {
        var delivered = CountDelivered();
        if (await FindWorkAsync(stop).ConfigureAwait(false) is [_, ..] work)
        {
            return work;
        }

        work = await FetchFromMembersAsync(stop).ConfigureAwait(false);
        work.AddRange(await FindWorkAsync(stop).ConfigureAwait(false));
        return work.Count == 0 && CountDelivered() != delivered ? [StillPublishing] : work;
    }

    private long CountDelivered() => node.Groups.ListActive().Select(group => group.Topic)
        .Concat(node.Actors().Select(actor => node.Find(actor.Topic)?.Id).OfType<TopicId>())
        .Aggregate(0L, (sum, topic) => unchecked(sum + watermarks.Of(topic)));

    private IEnumerable<string> FindCatchUps() =>
        from topic in node.JoinedTopics
        where !topic.Name.IsInternal
        let report = node.Conditions.Check(topic.Id)
        where report.IsAwaitingMessages || report.Cause == FitnessCause.Interrupted
        group topic.Name by report.Cause into alike
        select ConditionText.Describe(alike.Key, alike, node.Did);
}
