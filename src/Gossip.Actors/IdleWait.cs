using System.Collections.Immutable;
using System.Globalization;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Threading;

namespace Gossip.Actors;

/// <summary>
/// Finds out whether a node has work left. It waits in real time, because the clock of a test may
/// stand still. Thread-safe.
/// </summary>
internal sealed class IdleWait(GossipNode node, DeliveryWatermarks watermarks)
{
    /// <summary>Allows for a busy build server, and for a node that waits for members in vain.
    /// </summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private const string StillPublishing = "Messages are still being published.";

    /// <summary>A hub can have thousands of topics, and the message must stay readable.</summary>
    private const int NamedMax = 20;

    /// <summary>Each look queries the outboxes, so it must leave them time for their work.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private ImmutableList<Source> _sources = [];

    /// <summary>Finds messages that are due, but have not been published.</summary>
    public delegate Task<IEnumerable<PendingWork>> Source(CancellationToken stop);

    public void AddSource(Source source) =>
        ImmutableInterlocked.Update(ref _sources, all => all.Add(source));

    public void AddSource(Func<IEnumerable<PendingWork>> find) =>
        AddSource(_ => Task.FromResult(find()));

    public void RemoveSource(Source source) =>
        ImmutableInterlocked.Update(ref _sources, all => all.Remove(source));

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
        var topics = node.JoinedTopics.Where(topic => !topic.Name.IsInternal);
        List<string> work = [.. FindCatchUps(topics.Select(topic => topic.Id))];
        work.AddRange(await node.Groups.DescribeUnfinishedAsync(stop).ConfigureAwait(false));
        work.AddRange(
            from actor in node.Actors()
            where actor.Lag > 0 || actor.State != TopicActorState.Running
            select $"The actor '{actor.Name}' of topic '{actor.Topic}' is "
                + $"{EnumText<TopicActorState>.Of(actor.State)}, and has a lag of {actor.Lag}.");
        var unpublished = await FindUnpublishedAsync(stop).ConfigureAwait(false);
        return [.. work, .. unpublished.Select(pending => pending.Description)];
    }

    /// <summary>Waits for what members, outboxes and schedules have for some topics.</summary>
    public async Task WaitForMessagesAsync(List<TopicId> topics, CancellationToken stop)
    {
        var names = topics.Select(topic => (TopicName?)node.NameOf(topic)).ToHashSet();
        while (FindCatchUps(topics).Any() || await HasUnpublishedAsync().ConfigureAwait(false))
        {
            await PauseAsync(stop).ConfigureAwait(false);
        }

        await FetchFromMembersAsync(stop).ConfigureAwait(false);

        async Task<bool> HasUnpublishedAsync() =>
            (await FindUnpublishedAsync(stop).ConfigureAwait(false))
            .Exists(pending => names.Contains(pending.Topic));
    }

    public async Task<List<PendingWork>> FindUnpublishedAsync(CancellationToken stop)
    {
        List<PendingWork> found = [];
        foreach (var source in _sources)
        {
            found.AddRange(await source(stop).ConfigureAwait(false));
        }

        return found;
    }

    private static Task PauseAsync(CancellationToken stop) =>
        Task.Delay(PollInterval, RealTime.Clock, stop);

    /// <summary>
    /// Fetches what the connected members have. One of them may have published a row of the outbox
    /// or a handler's result, of which this node knows only that it is done.
    /// </summary>
    private async Task FetchFromMembersAsync(CancellationToken stop)
    {
        var members = node.Contact.Links.Values.Select(link => link.Member).Distinct();
        Task rounds = Task.WhenAll(members.Select(member => node.SyncAsync(member, stop)));

        // A member that has just disconnected is not waited for, like any other absent one.
        await rounds.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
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

        await FetchFromMembersAsync(stop).ConfigureAwait(false);
        work = await FindWorkAsync(stop).ConfigureAwait(false);
        return work.Count == 0 && CountDelivered() != delivered ? [StillPublishing] : work;
    }

    private long CountDelivered() => node.Groups.ListActive().Select(group => group.Topic)
        .Concat(node.Actors().Select(actor => node.Find(actor.Topic)?.Id).OfType<TopicId>())
        .Aggregate(0L, (sum, topic) => unchecked(sum + watermarks.Of(topic)));

    private IEnumerable<string> FindCatchUps(IEnumerable<TopicId> topics) =>
        from topic in topics
        let report = node.Conditions.Check(topic)
        where report.MayLackMessages
        group node.NameOf(topic) by report.Cause into alike
        select ConditionText.Describe(alike.Key, alike, node.Did);
}
