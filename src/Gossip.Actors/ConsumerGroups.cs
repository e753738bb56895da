using System.Numerics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>
/// The consumer groups of a node. The workers of a group, one on each node that joins it, share the
/// messages of a topic: each message goes to one of them. Thread-safe.
/// </summary>
public sealed class ConsumerGroups
{
    private readonly GossipNode _node;
    private readonly CarriedTopics _topics;
    private readonly GroupParts _groups;
    private readonly GroupResolver _resolver;
    private readonly WorkerStarter _starter;

    internal ConsumerGroups(
        GossipNode node, NodeContext context, StoreAccess storage, CarriedTopics topics,
        GroupParts groups)
    {
        (_node, _topics, _groups) = (node, topics, groups);
        _resolver = new(node, storage, topics);
        _starter = new(node, context, groups, _resolver);
    }

    /// <summary>
    /// Starts a worker that calls a handler for its share of the messages. A new group begins with
    /// the oldest message. The task completes before the worker has been given its buckets.
    /// </summary>
    /// <typeparam name="T">See <see cref="IMessageHandler{T}"/>.</typeparam>
    /// <param name="topic">The name of the topic. A public topic is joined on first use.</param>
    /// <param name="group">1 to 48 letters, digits, dots, hyphens and underscores.</param>
    /// <param name="handler">See <see cref="IMessageHandler{T}.HandleAsync"/>.</param>
    /// <param name="options">Concurrency, retries and the division of the work.</param>
    /// <param name="cancellationToken">Cancels the start, not the worker.</param>
    /// <exception cref="ArgumentException">A name or an option is not valid.</exception>
    /// <exception cref="GossipException">
    /// group-joined, groups-too-many, message-type-unknown, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task<ConsumerGroupWorker> JoinAsync<T>(
        string topic, string group, Func<Message<T>, CancellationToken, Task> handler,
        ConsumerGroupOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull =>
        new(await _starter.StartAsync(topic, group, handler, options, cancellationToken)
            .ConfigureAwait(false));

    /// <summary>
    /// Starts a worker whose messages you get with <see cref="ConsumerGroupWorker.FetchAsync"/>.
    /// Its buckets wait while nobody fetches.
    /// </summary>
    /// <exception cref="ArgumentException">A name or an option is not valid.</exception>
    /// <exception cref="GossipException">
    /// group-joined, groups-too-many, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task<ConsumerGroupWorker> JoinAsync(
        string topic, string group, ConsumerGroupOptions? options = null,
        CancellationToken cancellationToken = default) =>
        new(await _starter.StartAsync(topic, group, options, cancellationToken)
            .ConfigureAwait(false));

    /// <summary>Lists the groups that this node knows, by topic and name.</summary>
    public IReadOnlyList<ConsumerGroupStatus> List() =>
    [
        .. _groups.Directory.All.Select(group => group.View).Where(IsKnown).Select(StatusOf)
            .OrderBy(status => status.Topic, StringComparer.Ordinal)
            .ThenBy(status => status.Name, StringComparer.Ordinal),
    ];

    /// <summary>Returns the status of a group; null if this node does not know it.</summary>
    public ConsumerGroupStatus? Find(string topic, string group) =>
        ViewOf(topic, group) is { } view ? StatusOf(view) : null;

    /// <summary>
    /// Replaces the progress of a group on all members, so that it handles exactly the messages
    /// from a starting point on. Workers may be running. A group that does not exist is created.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="start">The starting point. A position is one of this node.</param>
    /// <param name="cancellationToken">Ends the wait. The reset may still take effect.</param>
    /// <exception cref="GossipException">
    /// position-ahead, groups-too-many, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task ResetAsync(
        string topic, string group, StartAt start, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(start);
        var (id, name) = await _resolver.ResolveAsync(topic, group, cancellationToken)
            .ConfigureAwait(false);
        var progress = start is StartAt.Next
            ? _groups.Reader.Delivered(id.Topic)
            : await _groups.Reader.BeforeAsync(
                id.Topic,
                await _node.FindStartAsync(name, start, cancellationToken).ConfigureAwait(false),
                cancellationToken).ConfigureAwait(false);
        await ChangeAsync(call => new GroupCall.Reset(id, call, progress), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Sends up to 1,000 of a group's oldest dead letters back, so that it handles their messages
    /// again. Nothing is published, so other readers of the topic see no copies.
    /// </summary>
    /// <exception cref="GossipException">group-unknown, store-…, stopped.</exception>
    public async Task<DeadLetterRetry> RetryDeadLettersAsync(
        string topic, string group, CancellationToken cancellationToken = default)
    {
        var view = ViewOf(topic, group) ?? throw new GossipException(
            "group-unknown", $"This node knows no consumer group '{group}' of topic '{topic}'.");
        var (messages, letters, result) = await _groups.DeadLetters
            .FindAsync(view.Id, view.State, cancellationToken).ConfigureAwait(false);
        if (!messages.IsEmpty)
        {
            await ChangeAsync(
                call => new GroupCall.Reopen(view.Id, call, messages, letters), cancellationToken)
                .ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Whether an entry of a group's dead-letter topic has been sent back.</summary>
    internal bool IsSentBack(string topic, string group, Entry letter) =>
        ViewOf(topic, group)?.State.Epoch.SentBack
            .Contains(LogKey.Of(letter.Header.Log), new MessageSlot(letter.Header.Seq, 0)) == true;

    /// <summary>Each group with what this node's workers have counted.</summary>
    internal IEnumerable<(ConsumerGroupStatus Status, KnownGroup Group)> Measure() =>
        from known in _groups.Directory.All
        where IsKnown(known.View)
        select (StatusOf(known.View), known);

    private static bool IsKnown(GroupView view) => view.State.Exists || !view.Workers.IsEmpty;

    private GroupView? ViewOf(string topic, string group) =>
        _topics.Find(TopicText.Parse(topic).Name) is { } found
        && _groups.Directory.Find(new(found.Id, group))?.View is { } view && IsKnown(view)
            ? view
            : null;

    private async Task ChangeAsync(Func<CallId, GroupCall> change, CancellationToken stop)
    {
        await _groups.CallAsync<int>(change).WaitAsync(stop).ConfigureAwait(false);
        if (await _groups.Directory.FlushAsync().WaitAsync(stop).ConfigureAwait(false) is { } error)
        {
            throw error;
        }
    }

    private ConsumerGroupStatus StatusOf(GroupView view) =>
        new(_topics.NameOf(view.Id.Topic).Value, view.Id.Name)
        {
            Workers =
            [
                .. view.Workers.OrderBy(worker => worker.WorkerName, StringComparer.Ordinal)
                    .Select(worker => new GroupWorkerStatus(
                        worker.WorkerName,
                        worker.Node.ToString(),
                        worker.Role.ToString().ToLowerInvariant(),
                        BitOperations.PopCount(worker.Granted))),
            ],
            Lag = _groups.Reader.Readable(view.Id.Topic).Except(view.State.Progress).CountEntries(),
            Duplicates = view.State.Duplicates,
            LostEntries = view.State.LostEntries,
            DeadLetters = _groups.DeadLetters.Count(view.Id, view.State),
            DeadLetterTopic = view.Id.DeadLetterTopic.Name.Value,
            Problems = [.. GroupLog.Describe(view.Problems)],
        };
}
