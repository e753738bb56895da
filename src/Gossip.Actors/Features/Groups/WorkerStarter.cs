using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>Starts this node's workers of consumer groups.</summary>
internal sealed class WorkerStarter(
    NodeContext context, NodeJobs jobs, MessageTypes messages, CarriedTopics topics,
    TopicConditions conditions, GroupDirectory directory, GroupCalls calls,
    GroupTopicReader topicReader, GroupResolver resolver)
{
    /// <summary>
    /// The <see cref="WorkerSettings.Run"/>. A pause names a worker by it alone, so a count of this
    /// node's starts would also name the workers of other nodes.
    /// </summary>
    private readonly ulong _run =
        Buckets.HashOf($"{context.Self.Did} {context.Now.UnixMilliseconds}") | 1;

    /// <summary>Starts a worker that calls a handler.</summary>
    public async Task<LocalWorker> StartAsync<T>(
        string topic, string group, GroupHandler<T> handler,
        ConsumerGroupOptions options, CancellationToken stop)
        where T : notnull
    {
        var worker = await JoinAsync(topic, group, options, TypesOf<T>(), stop)
            .ConfigureAwait(false);
        var failures = new HandlerFailureLog(context);
        for (var i = 0; i < options.MaxConcurrency; i++)
        {
            var failure = $"Consumer group '{group}' of '{worker.Topic}' cannot run its handler";
            StartHandler(
                new("handler", failure, LoopOf(worker, failures, handler, new()).RunAsync)
                {
                    Topic = worker.Topic.Value,
                    Owner = group,
                },
                worker);
        }

        return worker;
    }

    /// <summary>Starts a worker whose messages the caller fetches.</summary>
    public Task<LocalWorker> StartAsync(
        string topic, string group, ConsumerGroupOptions options, CancellationToken stop) =>
        JoinAsync(topic, group, options, TypeSelection.All, stop);

    /// <summary>Starts the worker of a pattern, which calls a handler.</summary>
    public async Task<PatternWorker> StartAsync<T>(
        MatchingTopics matching, string group, GroupHandler<T> handler,
        ConsumerGroupOptions options, CancellationToken stop)
        where T : notnull
    {
        var worker = await JoinAllAsync(matching, group, options, TypesOf<T>(), stop)
            .ConfigureAwait(false);
        var failures = new HandlerFailureLog(context);
        for (var i = 0; i < options.MaxConcurrency; i++)
        {
            var sizer = new BatchSizer();
            StartHandler(
                new(
                    "pattern-handler",
                    $"Consumer group '{group}' cannot run its handler",
                    ended => worker.RunHandlerAsync(
                        () => handler.FetchSize(sizer),
                        each => LoopOf(each, failures, handler, sizer),
                        ended))
                {
                    Owner = group,
                },
                worker);
        }

        return worker;
    }

    /// <summary>Starts the worker of a pattern, whose messages the caller fetches.</summary>
    public Task<PatternWorker> StartAsync(
        MatchingTopics matching, string group, ConsumerGroupOptions options,
        CancellationToken stop) =>
        JoinAllAsync(matching, group, options, TypeSelection.All, stop);

    /// <summary>The actor of the groups reports its own restart.</summary>
    private void StartHandler(Job job, IFetchingWorker worker) => jobs.Start(job with
    {
        EndsOn = _ => worker.IsLeaving,
        IsExpected = e => e is GossipException
        {
            Code: GossipErrorCodes.TopicBusy or GossipErrorCodes.TopicFailed
                or GossipErrorCodes.StoreFull,
        },
    });

    private TypeSelection TypesOf<T>()
        where T : notnull
    {
        var reader = new MessageReader<T>(messages);
        reader.ThrowIfSelectsNothing();
        return reader.SelectedTypes();
    }

    private HandlerLoop<T> LoopOf<T>(
        LocalWorker worker, HandlerFailureLog failures, GroupHandler<T> handler, BatchSizer sizer)
        where T : notnull =>
        new(context, worker, directory.Handlers, messages, failures, handler, sizer);

    private async Task<PatternWorker> JoinAllAsync(
        MatchingTopics matching, string group, ConsumerGroupOptions options, TypeSelection types,
        CancellationToken stop)
    {
        // The caller's mistakes must be reported now, even if no topic matches yet.
        GroupResolver.CheckName(group);
        _ = options.ToSettings(context.Self.Did);
        PatternStart.Check(options.Start);
        directory.ThrowIfClosed();
        stop.ThrowIfCancellationRequested();

        // A topic that was joined while an existing group had no worker is handled in full.
        var exists = matching.Initial.Any(
            topic => directory.Find(new(topic.Id, group)) is { View.State.Exists: true });
        var pool = new HandlerPool();
        var worker = new PatternWorker(context, matching, group, JoinUnlessLeftAsync);
        directory.Add(worker);
        try
        {
            await worker.StartAsync(exists ? StartAt.Beginning : options.Start).AbandonOn(stop)
                .ConfigureAwait(false);
            return worker;
        }
        catch (OperationCanceledException)
        {
            _ = worker.LeaveAsync(TimeSpan.Zero).ObserveFailure();
            throw;
        }

        Task<LocalWorker> JoinUnlessLeftAsync(
            JoinedTopic topic, StartAt start, CancellationToken ended) => topics.ChangeAsync(
            topic.Id,
            () =>
            {
                topic.Left.ThrowIfCancellationRequested();
                var own = start == options.Start
                    || (matching.Initial.Contains(topic) && HasFormerName(topic.Id, options.Owner))
                    ? options
                    : options with { Start = ConsumerGroupOptions.NoStart };
                if (!matching.Initial.Contains(topic) && LastDecision() is { } decision)
                {
                    own = own with { StartPaused = decision.IsPaused };
                }

                return JoinAsync(new(topic.Id, group), topic.Name, own, types, pool, ended);
            },
            ended);

        // Otherwise, each new topic would undo a switch between two slots.
        PauseDecision? LastDecision() => matching.Current
            .Select(topic => directory.Find(new(topic.Id, group)))
            .Select(known => known?.View.State.Pauses.Find(_run))
            .MaxBy(decision => decision?.Version);
    }

    /// <summary>The start also applies where the group would be held without it.</summary>
    private bool HasFormerName(TopicId topic, GroupOwner? worker) =>
        worker is not null && directory.All.Any(known => known.Id.Topic == topic
            && WorkerHold.HasHandlerOf(worker, known.View.State)
            && !directory.LocalGroups.Contains(known.Id));

    private async Task<LocalWorker> JoinAsync(
        string topic, string group, ConsumerGroupOptions options, TypeSelection types,
        CancellationToken stop)
    {
        var (id, name) = await resolver.ResolveAsync(topic, group, stop).ConfigureAwait(false);
        return await JoinAsync(id, name, options, types, null, stop).ConfigureAwait(false);
    }

    private async Task<LocalWorker> JoinAsync(
        GroupId id, TopicName name, ConsumerGroupOptions options, TypeSelection types,
        HandlerPool? sharedPool, CancellationToken stop)
    {
        var worker = new LocalWorker(
            context, directory, calls, topicReader, id, name, options, types, sharedPool, _run)
        {
            Start = options.Start is StartAt.Oldest ? null : new(
                context, topicReader, conditions, new(id.Topic, name), options.Start),
        };
        if (worker.Start is { } finder)
        {
            await finder.PrepareAsync(stop).ConfigureAwait(false);
        }

        await worker.JoinAsync().ConfigureAwait(false);
        if (worker.Settings.Filter is { } filter)
        {
            context.Logger.GroupHasFilter(id.Name, name, filter);
            topicReader.Patterns.Check(name, filter);
        }

        if (!directory.IsDurable)
        {
            context.Logger.GroupHasProblem(
                id.Name,
                name,
                "This node's store cannot keep the progress, so it survives a restart only on "
                + "other members.");
        }

        return worker;
    }
}
