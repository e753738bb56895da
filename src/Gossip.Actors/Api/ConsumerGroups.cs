using System.Numerics;
using System.Runtime.CompilerServices;
using Gossip.Actors.Api;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors;

/// <summary>
/// The consumer groups of a node. The workers of a group, one on each node that joins it, share the
/// messages of a topic: each message goes to one of them. Thread-safe.
/// </summary>
public sealed class ConsumerGroups
{
    /// <summary>A cursor has no room for the thousands of holes that a log can have.</summary>
    private const int CursorRangesMax = 32;

    private static readonly ConsumerGroupOptions Defaults = new();

    private readonly GossipNode _node;
    private readonly NodeContext _context;
    private readonly CarriedTopics _topics;
    private readonly GroupsFeature _groups;
    private readonly GroupResolver _resolver;
    private readonly WorkerStarter _starter;
    private readonly GroupAdministration _administration;
    private readonly GroupPausing _pausing;

    internal ConsumerGroups(
        GossipNode node, NodeContext context, CarriedTopics topics, GroupsFeature groups)
    {
        (_node, _context, _topics, _groups) = (node, context, topics, groups);
        (_resolver, _starter) = (groups.Resolver, groups.Starter);
        (_administration, _pausing) = (groups.Administration, groups.Pausing);
    }

    internal bool KnowsWorkers => _groups.Calls.KnowsWorkers;

    /// <summary>
    /// Starts a worker that calls a handler for its share of the messages. A new group begins at
    /// <see cref="ConsumerGroupOptions.Start"/>. The task completes before the worker has been
    /// given its buckets.
    /// </summary>
    /// <typeparam name="T">See <see cref="IMessageHandler{T}"/>.</typeparam>
    /// <param name="topic">
    /// The name of a topic, or a pattern such as <c>site/*@OWNER</c> for all matching topics of
    /// this node, including those that it joins later. A public topic is joined on first use.
    /// </param>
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
        await StartAsync<T>(topic, group, new(handler), options ?? Defaults, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>
    /// Starts a worker like <see cref="JoinAsync{T}"/>, whose handler gets batches as an
    /// <see cref="IBatchHandler{T}"/> does.
    /// </summary>
    /// <exception cref="ArgumentException">A name or an option is not valid.</exception>
    /// <exception cref="GossipException">
    /// group-joined, groups-too-many, message-type-unknown, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task<ConsumerGroupWorker> JoinForBatchesAsync<T>(
        string topic, string group,
        Func<IReadOnlyList<Message<T>>, CancellationToken, Task> handler,
        ConsumerGroupOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull
    {
        options = (options ?? Defaults) with { IsBatched = true };
        var batches = new GroupHandler<T>(handler, options.MaxBatchSize);
        return await StartAsync(topic, group, batches, options, cancellationToken)
            .ConfigureAwait(false);
    }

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
        CancellationToken cancellationToken = default)
    {
        options = ForThisNode(topic, group, options ?? Defaults);
        IFetchingWorker worker = TopicsMatching(topic) is { } matching
            ? await _starter.StartAsync(matching, group, options, cancellationToken)
                .ConfigureAwait(false)
            : await _starter.StartAsync(topic, group, options, cancellationToken)
                .ConfigureAwait(false);
        return Expose(worker, topic, group, options);
    }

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
    /// Lists the groups like <see cref="List"/>, and reads the
    /// <see cref="ConsumerGroupStatus.Backlog"/> of each from the store.
    /// </summary>
    public async Task<IReadOnlyList<ConsumerGroupStatus>> ListAsync(
        CancellationToken cancellationToken = default) =>
        await Task.WhenAll(List().Select(status => WithBacklogAsync(status, cancellationToken)))
            .ConfigureAwait(false);

    /// <summary>
    /// Returns the status of a group like <see cref="Find"/>, and reads its
    /// <see cref="ConsumerGroupStatus.Backlog"/> from the store.
    /// </summary>
    public async Task<ConsumerGroupStatus?> FindAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        Find(topic, group) is { } status
            ? await WithBacklogAsync(status, cancellationToken).ConfigureAwait(false)
            : null;

    /// <summary>
    /// Returns a cursor after the messages that a group has finished in all its buckets, as far as
    /// this node knows. Another group that starts there gets every message that this one has not
    /// finished. It can also repeat those that have overtaken others.
    /// </summary>
    /// <returns>Null if the group does not exist.</returns>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<string?> GetCursorAsync(
        string topic, string group, CancellationToken cancellationToken = default)
    {
        if (ViewOf(topic, group) is not { State: { Exists: true } state })
        {
            return null;
        }

        var finished = MessageFrontier.Of(state.Progress.Logs.SelectMany(log => log.Ranges
            .Where(range => range.Buckets == MessageRange.AllBuckets).Take(CursorRangesMax)));
        var start = await _node
            .ResolveStartAsync(topic, new StartAt.AfterMessages(finished), cancellationToken)
            .ConfigureAwait(false);
        return await start.GetCursorAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until a group has finished all messages that this node holds, on any of its workers.
    /// A message is finished when it was handled or has become a dead letter. It also waits for
    /// the node to catch up, and for the topic's due messages in outboxes and schedules. To wait
    /// for all groups, use <see cref="GossipNode.WaitUntilIdleAsync(CancellationToken)"/>.
    /// </summary>
    /// <param name="topic">The name of the topic, or a pattern.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="cancellationToken">Ends the wait, which has no limit of its own.</param>
    /// <exception cref="GossipException">group-unknown, store-…, stopped.</exception>
    public async Task WaitUntilIdleAsync(
        string topic, string group, CancellationToken cancellationToken = default)
    {
        using var either =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _context.Stopping);
        try
        {
            while (await FindAnyWorkAsync(topic, group, either.Token).ConfigureAwait(false)
                is { } changed)
            {
                await changed.WaitAsync(either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }
    }

    /// <summary>
    /// Replaces the progress of a group on all members, so that it handles exactly the messages
    /// from a starting point on. Workers may be running. A group that does not exist is created.
    /// The dead letters of the messages that it will handle again are closed. A node that has not
    /// caught up with its members waits for them first. If none has ever answered, it can only
    /// create the group, which gives way to one of that name that members have.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="start">The starting point. A position is one of this node.</param>
    /// <param name="cancellationToken">Ends the wait. The reset may still take effect.</param>
    /// <exception cref="GossipException">
    /// not-caught-up, cursor-…, position-ahead, groups-too-many, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task ResetAsync(
        string topic, string group, StartAt start, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(start);
        var (id, name) = await _resolver.ResolveAsync(topic, group, cancellationToken)
            .ConfigureAwait(false);
        var hasCaughtUp =
            await _groups.CatchUp.WaitAsync(id, cancellationToken).ConfigureAwait(false);
        var progress = await _groups.Reader
            .BeforeAsync(new(id.Topic, name), start, cancellationToken).ConfigureAwait(false);
        var change = hasCaughtUp
            ? _administration.ResetAsync(id, progress, cancellationToken)
            : _administration.CreateAsync(id, progress, cancellationToken);
        await change.ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes a group on all members, with its progress, and closes its dead letters. A worker or
    /// a reset that uses the name later creates a new group.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group, which must have no workers.</param>
    /// <param name="cancellationToken">Ends the wait. The group may still be deleted.</param>
    /// <exception cref="GossipException">group-in-use, group-unknown, store-…, stopped.</exception>
    public async Task DeleteAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        await _administration.DeleteAsync(IdOf(topic, group), cancellationToken)
            .ConfigureAwait(false);

    /// <summary>
    /// Pauses a group on all members, or one of its workers, whose keys then move to the others.
    /// The pause of a group is stored, and also applies to workers that start later. That of one
    /// worker lasts until its node restarts. It waits up to 20 seconds for running handlers, so a
    /// handler should not await the pause of its own group.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="worker">
    /// The name of a running worker, or the name or DID of its node; null for the whole group.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The decision may still take effect.</param>
    /// <returns>
    /// True if all the workers that this node knows have followed. False if one has not yet, or if
    /// another decision has replaced this one.
    /// </returns>
    /// <exception cref="GossipException">
    /// pause-refused, worker-unknown, group-unknown, store-…, stopped.
    /// </exception>
    public async Task<bool> PauseAsync(
        string topic, string group, string? worker = null,
        CancellationToken cancellationToken = default) =>
        await _pausing.DecideAsync(IdOf(topic, group), worker, isPaused: true, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>
    /// Ends the pause of a group, or that of one worker. A worker takes messages only while neither
    /// it nor its group is paused.
    /// </summary>
    /// <inheritdoc cref="PauseAsync"/>
    public async Task<bool> ResumeAsync(
        string topic, string group, string? worker = null,
        CancellationToken cancellationToken = default) =>
        await _pausing.DecideAsync(IdOf(topic, group), worker, isPaused: false, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>
    /// Returns the messages that have failed on any worker and wait for their next attempt, the
    /// earliest failure first. It leaves out those that this node does not hold.
    /// </summary>
    /// <exception cref="GossipException">group-unknown, store-…, stopped.</exception>
    public IAsyncEnumerable<FailingMessage> ReadFailingMessagesAsync(
        string topic, string group, CancellationToken cancellationToken = default)
    {
        var id = IdOf(topic, group);
        var state = _groups.Directory[id].View.State;
        return _groups.Failing.ReadAsync(id.Topic, state, cancellationToken);
    }

    /// <summary>Ends the delay of a failing message, so that its worker retries it now.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="id">A <see cref="FailingMessage.Id"/>.</param>
    /// <param name="cancellationToken">Ends the wait. The retry may still take effect.</param>
    /// <returns>False if no worker has the message. The next one then retries it.</returns>
    /// <exception cref="GossipException">
    /// failing-message-…, give-ups-too-many, group-unknown, store-…, stopped.
    /// </exception>
    public async Task<bool> RetryFailingMessageAsync(
        string topic, string group, string id, CancellationToken cancellationToken = default) =>
        await _administration.RetryNowAsync(IdOf(topic, group), id, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>
    /// Makes a failing message a dead letter, so that the later messages with its key continue. If
    /// the group has workers, it waits up to 20 seconds for one of them to write the dead letter.
    /// </summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="id">A <see cref="FailingMessage.Id"/>.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be given up.</param>
    /// <returns>
    /// True if the dead letter exists. False if the decision is stored, and waits for a worker.
    /// </returns>
    /// <exception cref="GossipException">
    /// failing-message-…, give-ups-too-many, group-unknown, store-…, stopped.
    /// </exception>
    public async Task<bool> GiveUpFailingMessageAsync(
        string topic, string group, string id, CancellationToken cancellationToken = default) =>
        await _administration.GiveUpAsync(IdOf(topic, group), id, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Returns the messages that need attention, the oldest dead letter first.</summary>
    /// <exception cref="GossipException">group-unknown, store-…, stopped.</exception>
    public IAsyncEnumerable<GroupDeadLetter> ReadDeadLettersAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        ReadDeadLettersAfterAsync(topic, group, 0, cancellationToken);

    /// <summary>
    /// Sends up to 1,000 of a group's oldest dead letters back, so that it handles their messages
    /// again. Nothing is published, unless retention has deleted a message: then the copy in its
    /// dead letter is published for this group, and other groups and subscribers pass over it.
    /// </summary>
    /// <exception cref="GossipException">group-unknown, store-…, stopped.</exception>
    public async Task<DeadLetterRetry> RetryDeadLettersAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        await _administration.RetryAsync(IdOf(topic, group), null, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Sends one dead letter back, as <see cref="RetryDeadLettersAsync"/> does.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="id">A <see cref="GroupDeadLetter.Id"/>.</param>
    /// <param name="cancellationToken">Ends the wait. The retry may still take effect.</param>
    /// <exception cref="GossipException">
    /// dead-letter-unknown, dead-letter-unavailable, group-unknown, store-…, stopped.
    /// </exception>
    public async Task<DeadLetterRetry> RetryDeadLetterAsync(
        string topic, string group, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        var result = await _administration.RetryAsync(IdOf(topic, group), id, cancellationToken)
            .ConfigureAwait(false);
        return result.Unavailable == 0 ? result : throw new GossipException(
            "dead-letter-unavailable",
            $"The message {id} cannot be sent back from this node. It was erased, has not arrived "
            + "yet, or may have been deleted and cannot be published again: its dead letter has no "
            + "copy, or this node or the letter's author may not write to the topic. Try another "
            + "node, try again while a worker runs, or discard the dead letter.");
    }

    /// <summary>
    /// Closes all dead letters of a group on all members, without handling their messages. Their
    /// copies stay in the dead-letter topic.
    /// </summary>
    /// <returns>The number of messages.</returns>
    /// <exception cref="GossipException">group-unknown, store-…, stopped.</exception>
    public async Task<int> DiscardDeadLettersAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        await _administration.DiscardAsync(IdOf(topic, group), null, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Closes one dead letter, as <see cref="DiscardDeadLettersAsync"/> does.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="id">A <see cref="GroupDeadLetter.Id"/>.</param>
    /// <param name="cancellationToken">Ends the wait. The letter may still be closed.</param>
    /// <exception cref="GossipException">
    /// dead-letter-unknown, group-unknown, store-…, stopped.
    /// </exception>
    public async Task DiscardDeadLetterAsync(
        string topic, string group, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        await _administration.DiscardAsync(IdOf(topic, group), id, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <inheritdoc cref="DeadLetterIndex.ListAsync"/>
    internal Task<List<FailedMessage>> FindDeadLettersAsync(
        string topic, string group, CancellationToken stop)
    {
        var id = IdOf(topic, group);
        return _groups.DeadLetters.ListAsync(id, _groups.Directory[id].View.State, stop);
    }

    /// <summary>Reads the dead letters after a position of their topic.</summary>
    internal async IAsyncEnumerable<GroupDeadLetter> ReadDeadLettersAfterAsync(
        string topic, string group, long after,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var name = _topics.DeadLetterTopicOf(IdOf(topic, group)).Name;
        var open = await FindDeadLettersAsync(topic, group, cancellationToken)
            .ConfigureAwait(false);
        var reader = new MessageReader<ReadOnlyMemory<byte>>(_node.Messages);
        foreach (var (id, position, _) in open.Where(failed => failed.Position > after))
        {
            // A letter may have been erased or deleted since it was listed.
            var page = await _node.ReadAsync(name, position - 1, 1, cancellationToken)
                .ConfigureAwait(false);
            if (page is [{ IsErased: false } letter] && letter.Position == position)
            {
                yield return DeadLetterFormat.Describe(id, reader.Read(name, letter, 0, out _)!);
            }
        }
    }

    /// <summary>Lists the groups that have a worker on any node.</summary>
    internal IEnumerable<GroupId> ListActive() => _groups.Directory.All
        .Where(known => !known.View.Workers.IsEmpty).Select(known => known.View.Id)
        .Union(_groups.Directory.LocalGroups);

    /// <summary>Returns a sentence for each of those groups that is not idle.</summary>
    internal async Task<List<string>> DescribeUnfinishedAsync(CancellationToken stop)
    {
        using var look = CancellationTokenSource.CreateLinkedTokenSource(stop);
        List<string> unfinished = [];
        foreach (var id in ListActive())
        {
            if (await FindWorkAsync(id, look.Token).ConfigureAwait(false) is not null)
            {
                var status = StatusOf(_groups.Directory[id].View);
                var causes = _groups.Directory.FindWorker(id)?.LastError is { } error
                    ? status.Problems.Append($"The last error of its handler was '{error}'.")
                    : status.Problems;
                causes = causes.Concat(status.Notices);
                unfinished.Add(
                    $"The consumer group '{status.Name}' of topic '{status.Topic}' has a lag of "
                    + $"{status.Lag}.{string.Concat(causes.Select(text => $" {text}"))}");
            }
        }

        await look.CancelAsync().ConfigureAwait(false);
        return unfinished;
    }

    /// <summary>Whether a group has finished all messages that this node holds.</summary>
    internal async Task<bool> IsIdleAsync(string topic, string group, CancellationToken stop) =>
        await FindWorkAsync(IdOf(topic, group), stop).ConfigureAwait(false) is null;

    /// <summary>Each group with what this node's workers have counted.</summary>
    internal IEnumerable<(ConsumerGroupStatus Status, KnownGroup Group)> Measure() =>
        from known in _groups.Directory.All
        where IsKnown(known.View)
        select (StatusOf(known.View), known);

    internal async Task<ConsumerGroupStatus> WithBacklogAsync(
        ConsumerGroupStatus status, CancellationToken stop)
    {
        if (ViewOf(status.Topic, status.Name) is not { } view)
        {
            return status;
        }

        var waiting = _groups.Reader.WaitingFor(view.Id, view.State);
        var backlog = _node.Backlogs.MeasureAsync(view.Id, waiting, stop);
        return status with { Backlog = await backlog.ConfigureAwait(false) };
    }

    private static string StateOf(GroupStatus worker) =>
        !worker.IsPaused || worker.Role == WorkerRole.Leaving ? EnumText<WorkerRole>.Of(worker.Role)
        : worker.Claims == 0 ? "paused"
        : "pausing";

    private static bool IsKnown(GroupView view) =>
        view.State.Exists || !view.Workers.IsEmpty || view.Hold is not null;

    internal GroupView? ViewOf(string topic, string group) =>
        _topics.Find(_node.Resolve(topic).Name) is { } found
        && _groups.Directory.Find(new(found.Id, group))?.View is { } view && IsKnown(view)
            ? view
            : null;

    /// <summary>A worker that has just started makes its group known only a moment later.</summary>
    private GroupId IdOf(string topic, string group) =>
        _topics.Find(_node.Resolve(topic).Name) is { } found
        && new GroupId(found.Id, group) is var id
        && (ViewOf(topic, group) is not null || _groups.Directory.FindWorker(id) is not null)
            ? id
            : throw new GossipException(
                "group-unknown",
                $"This node knows no consumer group '{group}' of topic '{topic}'.");

    /// <summary>Returns null unless the text is a pattern.</summary>
    private MatchingTopics? TopicsMatching(string topic) =>
        _node.PatternOf(topic) is { } pattern ? _node.TopicsMatching(pattern.Matches) : null;

    /// <summary>A topic that was just joined counts even before its worker has started.</summary>
    private IEnumerable<GroupId> IdsOf(string topic, string group) =>
        TopicsMatching(topic)?.Initial.Select(joined => new GroupId(joined.Id, group))
            ?? [IdOf(topic, group)];

    private async Task<ConsumerGroupWorker> StartAsync<T>(
        string topic, string group, GroupHandler<T> handler, ConsumerGroupOptions options,
        CancellationToken cancellationToken)
        where T : notnull
    {
        options = ForThisNode(topic, group, options);
        IFetchingWorker worker = TopicsMatching(topic) is { } matching
            ? await _starter.StartAsync(matching, group, handler, options, cancellationToken)
                .ConfigureAwait(false)
            : await _starter.StartAsync(topic, group, handler, options, cancellationToken)
                .ConfigureAwait(false);
        return Expose(worker, topic, group, options);
    }

    private ConsumerGroupWorker Expose(
        IFetchingWorker worker, string topic, string group, ConsumerGroupOptions options)
    {
        var name = (worker as LocalWorker)?.Topic.Value ?? topic;
        _node.HandlerTimeLimits.Report(name, group, options.LeaveTimeout);
        return new(worker, name, group);
    }

    /// <summary>Adapts the default times to this node's settings and peers.</summary>
    private ConsumerGroupOptions ForThisNode(
        string topic, string group, ConsumerGroupOptions options)
    {
        _node.Options.RequireStore("A consumer group of the topic", topic);
        var leaveTimeout = _node.Lifecycle.Plan.LeaveTime(options.LeaveTimeout);
        options = options with { LeaveTimeout = leaveTimeout };

        // A worker that is certainly alone need not wait for word from others.
        var isFirst = GossipSetup.Get(_node.System).Parts.IsFirstInGroup(topic, group);
        return options.JoinTimeout == Defaults.JoinTimeout
            && (isFirst || _node.PeerExpectations.IsStandalone)
                ? options with { JoinTimeout = TimeSpan.Zero }
                : options;
    }

    /// <summary>The second look finds the messages that have arrived during the search for them.
    /// </summary>
    private async Task<Task?> FindAnyWorkAsync(string topic, string group, CancellationToken stop)
    {
        if (await FindWorkAsync(IdsOf(topic, group), stop).ConfigureAwait(false) is { } changed)
        {
            return changed;
        }

        Func<TopicName, bool> selects = _node.PatternOf(topic) is { } pattern
            ? pattern.Matches
            : _node.Resolve(topic).Name.Equals;
        return await _node.Idle.ExpectsMessagesAsync(selects, stop).ConfigureAwait(false)
            ? IdleWait.PauseAsync(stop)
            : await FindWorkAsync(IdsOf(topic, group), stop).ConfigureAwait(false);
    }

    private async Task<Task?> FindWorkAsync(IEnumerable<GroupId> ids, CancellationToken stop)
    {
        // Those with a lag come first, because only the others need a look at the store.
        foreach (var id in ids
            .OrderByDescending(id => _groups.Reader.LagOf(id, _groups.Directory[id].View.State)))
        {
            if (await FindWorkAsync(id, stop).ConfigureAwait(false) is { } changed)
            {
                return changed;
            }
        }

        return null;
    }

    /// <summary>Returns null if a group is idle, or else a task to await before asking again.
    /// </summary>
    private async Task<Task?> FindWorkAsync(GroupId id, CancellationToken stop)
    {
        var (reader, changed) = (_groups.Reader, _groups.Directory.NextChange);
        var state = _groups.Directory[id].View.State;
        if (!state.Exists || _groups.Reader.LagOf(id, state) > 0)
        {
            return changed;
        }

        // The lag may not include a publish that has just completed, but the store does.
        var finished = await reader
            .LocateAsync(id.Topic, MessageRange.AllBuckets, state.Progress, stop)
            .ConfigureAwait(false);
        var page = await reader.ReadAsync(id.Topic, finished, stop).ConfigureAwait(false);
        if (!page.Entries.IsEmpty)
        {
            return reader.WatchAsync(id.Topic, finished, stop);
        }

        // This makes the count of dead letters exact.
        await _groups.DeadLetters.ListAsync(id, state, stop).ConfigureAwait(false);
        return null;
    }

    private ConsumerGroupStatus StatusOf(GroupView view) =>
        new(_topics.NameOf(view.Id.Topic).Value, view.Id.Name)
        {
            Workers =
            [
                .. view.Workers.OrderBy(worker => worker.WorkerName, StringComparer.Ordinal)
                    .Select(worker => new GroupWorkerStatus(
                        worker.WorkerName, worker.Node.ToString(), StateOf(worker),
                        BitOperations.PopCount(worker.Granted))
                    {
                        NodeName = worker.NodeName,
                    }),
            ],
            AreWorkersUnknown = !KnowsWorkers,
            IsPaused = view.State.Pauses.IsGroupPaused,
            Notices = [.. _groups.Notices.Of(view).Select(notice => $"{notice}")],
            Lag = _groups.Reader.LagOf(view.Id, view.State),
            Duplicates = view.State.Duplicates,
            LostEntries = view.State.LostEntries,
            FailingMessages = view.State.Failing.Count(),
            DeadLetters = _groups.DeadLetters.Count(view.Id, view.State),
            Skipped = _groups.Directory.Find(view.Id)?[GroupCounter.Skipped] ?? 0,
            DeadLetterTopic = _topics.DeadLetterTopicOf(view.Id).Name.Value,
            Problems = [.. _groups.Directory.ProblemsOf(view)],
        };
}
