using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Features.TopicActors.Replay;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>The topic actors that this node runs.</summary>
internal sealed class TopicActorsFeature(TopicActorParts parts, ProgressRecords? records = null)
    : ITopicConsumer, IStatusSource, IDisposable
{
    private readonly ConcurrentDictionary<(TopicName, string), TopicActorProgress> _attached =
        new();

    private readonly BookmarkFile _bookmarks =
        new(parts.Node.Options.DataDirectory, parts.Storage.Store, parts.Node.Logger);

    private readonly CancellationTokenSource _stop = new();
    private volatile bool _isStopping;

    public StoredActorNames Stored => parts.Stored;

    public ImmutableArray<TopicActorStatus> All =>
    [
        .. _attached.Values.Select(a => a.Status(parts.Watermarks))
            .OrderBy(s => s.Topic.Value, StringComparer.Ordinal)
            .ThenBy(s => s.Name, StringComparer.Ordinal),
    ];

    IEnumerable<TopicActorStatus> ITopicConsumer.Actors => All;

    public static TopicActorsFeature Add(
        NodeFrame frame, MessagePipelines messaging, TopicAdministration administration,
        TopicConditions conditions)
    {
        var (node, outputs, lifecycle) = (frame.Node, frame.Outputs, frame.Lifecycle);
        var host = new TopicActorHost(
            frame.Topics, administration, messaging, new(node, messaging.Ids, conditions),
            frame.Facts.Policies, frame.Router);
        var persistence = new ActorPersistence(node.Options, frame.System, frame.Files)
        {
            Seat = node.Options.HasSeat ? frame.Storage.Features.Database : null,
        };
        var parts = new TopicActorParts(
            node, frame.Storage, frame.Watermarks, frame.Facts, outputs.ReaderWatch,
            outputs.ReplayHolds, outputs.Events, host, messaging.Types,
            new StoredActorNames(node, frame.Storage.Store), persistence);
        var actors = new TopicActorsFeature(parts, ProgressRecords.Build(frame));
        frame.Roles.Add<ITopicConsumer>(actors);
        frame.Roles.Add<IStatusSource>(actors);
        frame.Problems.AddSource(actors.FindProblems);
        lifecycle.OnStart(StartStage.Services, _ => actors.Stored.BeginAsync(node.Stopping));
        lifecycle.OnStop(StopStage.Handlers, async stop =>
        {
            if (!await actors.StopAsync(stop.Plan).ConfigureAwait(false))
            {
                stop.HasBlockedActor = true;
                stop.Shortfall = "and abandoned a topic actor that had not ended";
            }
        });
        lifecycle.OnStop(StopStage.Close, actors.Dispose);
        return actors;
    }

    public static GossipException ParkedError(TopicActorProgress actor) => new(
        "actor-parked",
        ProblemOf(actor)?.Message ?? $"Topic actor '{actor.Registration.Name}' was parked.");

    /// <summary>Lists the actors that handle no messages at present.</summary>
    public IEnumerable<NodeProblem> FindProblems() =>
        _attached.Select(actor => ProblemOf(actor.Value)).OfType<NodeProblem>();

    /// <summary>Whether a topic has an actor, or had one in the last run.</summary>
    public bool AreIn(TopicName topic) =>
        _attached.Any(actor => actor.Key.Item1 == topic) || Stored.AreIn(topic);

    bool ITopicConsumer.Replays(TopicName topic) => AreIn(topic);

    NodeStatus IStatusSource.AddTo(NodeStatus status) =>
        status with { AbsentActors = [.. Stored.Absent] };

    /// <exception cref="GossipException">
    /// actor-name, actor-exists, options-invalid, store-…, stopped.
    /// </exception>
    public async Task<IActorRef> AttachAsync(
        TopicActorRegistration registration, CancellationToken stop)
    {
        var (topicName, name, _) = registration;
        TopicActorNames.Check(name);
        DurableFeature.TopicActors.ThrowIfInMemory(topicName.Value);
        parts.Node.Options.RequireStore("An actor of the topic", topicName.Value);
        var topic = parts.Host.IdOf(topicName);
        if (await parts.Storage.AskAsync(store => LatestHolds.ExistsAsync(topic, store, stop))
            .ConfigureAwait(false))
        {
            throw new GossipException(
                "latest-topic-conflict",
                $"Topic '{topicName}' keeps only its latest values, but topic actors and entities "
                + "must be able to read all messages again. Use another topic.");
        }

        if (registration.Options.OnFailure.DeadLetterTopic is { } target)
        {
            await new DeadLetters(registration, target, parts.Host, parts.Node.Options.Sizes)
                .PrepareAsync(stop).ConfigureAwait(false);
        }

        var history = await parts.Storage.AskAsync(store => store.HistoryAsync(topic, stop))
            .ConfigureAwait(false);
        parts.Persistence.Prepare();
        var id = $"{topicName}/{name}/{history.Id}";
        var progress = new TopicActorProgress(registration, topic, id, _bookmarks.Open(id))
        {
            Application = records is null ? null : await parts.Storage
                .AskAsync(_ => records.OpenAsync(id, stop)).ConfigureAwait(false),
        };
        await VerifyAsync(progress, stop).ConfigureAwait(false);
        await Stored.CompareAsync(registration).WaitAsync(stop).ConfigureAwait(false);
        if (_isStopping)
        {
            throw CallErrors.Stopped;
        }

        if (!_attached.TryAdd((topicName, name), progress))
        {
            throw new GossipException(
                "actor-exists", $"Topic '{topicName}' already has an actor '{name}'.");
        }

        Stored.NoteAttached(registration);

        // An actor that is parked or waits for its database is reported with that cause instead.
        var watch = parts.ReaderWatch;
        watch.Add(
            progress.Reader, topicName,
            () => ProblemOf(progress) is null && watch.IsBehind(progress.Reader, topic));

        // The name is registered: from here on only the end of the node cancels.
        var stopping = _stop.Token;
        var props = ActorProps.Of<TopicActorSupervisor>(
            () => new(progress, parts, Detach, stopping));
        return progress.Actor =
            await parts.Host.SpawnAsync(topic, props, name, stopping).ConfigureAwait(false);
    }

    /// <summary>Waits until an actor has handled a message, which any node has published.</summary>
    /// <exception cref="GossipException">actor-unknown, actor-parked, store-…, stopped.</exception>
    public async Task WaitAsync(string name, PublishReceipt receipt, CancellationToken stop)
    {
        var topic = TopicText.Parse(receipt.Topic).Name;
        var entry = MessageOrigin.EntryOf(receipt.Id) ?? throw new ArgumentException(
            $"'{receipt.Id}' is not the id of a message.", nameof(receipt));
        for (var position = 0L; ;)
        {
            parts.Storage.ThrowIfStopping();
            var actor = Find(topic, name);
            var (changed, moved) = (actor.Changed, parts.Watermarks.NextMove(actor.Topic));
            if (position == 0)
            {
                var found = await parts.Storage
                    .AskAsync(store => store.LocateAsync(entry, entry, 1, stop))
                    .ConfigureAwait(false);
                position = found.IsEmpty ? 0 : found[0].Position;
            }

            var isParked = actor.Now is { State: TopicActorState.Parked };
            if (position > 0 && position <= (isParked ? actor.Now.Position : actor.Position))
            {
                return;
            }

            await (isParked ? throw ParkedError(actor)
                    : position > 0 ? changed
                    : Task.WhenAny(changed, moved))
                .WaitAsync(stop).ConfigureAwait(false);
        }
    }

    /// <exception cref="GossipException">actor-unknown.</exception>
    public TopicActorProgress Find(TopicName topic, string name) =>
        _attached.GetValueOrDefault((topic, name)) ?? throw new GossipException(
            "actor-unknown", $"This node runs no actor '{name}' on topic '{topic}'.");

    /// <summary>The place before the first message that an actor has not handled.</summary>
    public MessageOffset OffsetOf(TopicActorStatus actor) =>
        _attached.GetValueOrDefault((actor.Topic, actor.Name))?.Reader.Now.Offset is { } offset
        && offset.Position == actor.Position
            ? offset
            : new(actor.Position, 0);

    /// <summary>Refuses a request that would wait for the slow start of the database.</summary>
    /// <exception cref="GossipException">actor-database.</exception>
    public void ThrowIfStarting(TopicName topic)
    {
        if (!parts.Persistence.HasStarted && _attached.Values.Any(
            actor => actor.Now.IsWaiting && actor.Registration.Topic == topic))
        {
            throw new GossipException(
                "actor-database",
                $"The database for the actors of '{topic}' is still starting. Try again later.");
        }
    }

    /// <summary>Removes a topic actor that has ended.</summary>
    public void Detach(TopicActorProgress progress)
    {
        progress.Reader.Dispose();
        _attached.TryRemove(
            new((progress.Registration.Topic, progress.Registration.Name), progress));

        // This wakes the calls that wait for the actor.
        progress.Now = progress.Now with { NextRetry = null };
    }

    /// <exception cref="GossipException">
    /// actor-unknown, actor-not-parked, actor-nothing-to-skip.
    /// </exception>
    public async Task ResumeAsync(TopicName topic, string name, bool skip, CancellationToken stop)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Find(topic, name).Actor.Tell(new TopicActorMessage.Resume(skip, done));
        await done.Task.WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>The topic of each actor.</summary>
    public IEnumerable<TopicId> Topics => _attached.Select(actor => actor.Value.Topic);

    public IEnumerable<TopicActorProgress> In(TopicId topic) =>
        _attached.Select(actor => actor.Value).Where(actor => actor.Topic == topic);

    /// <inheritdoc cref="Signal.StorageMeasured.ActorPosition"/>
    public long? LowestPositionIn(TopicId topic) => In(topic)
        .Where(a => a.Now.State is TopicActorState.Running or TopicActorState.Restarting)
        .Min(a => (long?)a.Now.Position);

    /// <summary>
    /// Saves snapshots before retention removes entries that a restart from an older snapshot would
    /// need. An actor that does not answer delays it until the next sweep at most.
    /// </summary>
    public async Task SaveAsync(TopicId topic)
    {
        var actors = In(topic).ToList();
        if (actors.Count == 0)
        {
            return;
        }

        var (patience, stop) = (parts.Node.Options.Retention.SweepInterval, parts.Node.Stopping);
        using var late = new CancellationTokenSource(patience, parts.Node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        await Task.WhenAll(actors.Select(actor => actor.SaveAsync(either.Token)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Stops all topic actors, each after its current entry, which is canceled if it takes too
    /// long. Those that do not end in time are abandoned.
    /// </summary>
    /// <returns>Whether all have ended.</returns>
    public async Task<bool> StopAsync(StopPlan plan)
    {
        _isStopping = true;
        Task stopped = Task.WhenAll(_attached.Values.Select(a =>
            a.Actor.GracefulStop(plan.TopicActors, new TopicActorMessage.Stop())));
        await stopped.WaitAsync(plan.TopicActorHandlers, parts.Node.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        foreach (var (topic, name) in _attached.Keys)
        {
            parts.Node.Logger.ActorCanceled(name, topic.Value);
        }

        // An actor's own callbacks on the token may throw; that is ignored.
        await _stop.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _attached.IsEmpty;
    }

    /// <summary>Call after the actor system has ended.</summary>
    public void Dispose()
    {
        parts.Persistence.Dispose();
        _bookmarks.Dispose();
        _stop.Dispose();
    }

    /// <summary>The actor's supervisor logs the start, with the application's exception.</summary>
    private static NodeProblem? ProblemOf(TopicActorProgress actor)
    {
        var (now, (topic, name, _)) = (actor.Now, actor.Registration);
        if (now.FormerName is { } former)
        {
            return Describe(
                NodeProblemCodes.ActorRenamed,
                $"is new, and resembles '{former}', which has stored data but is not attached. It "
                + "is parked, because it would start without that state and repeat all work.",
                $"If you have renamed it, restore the name '{former}'. An entity class sets its "
                + "name in TypeName. If it is new, and is to handle and publish everything from "
                + "the beginning, keep both for one deployment, or run on this instance: "
                + $"gossip actor resume {topic} {name}");
        }

        if (now.State == TopicActorState.Parked)
        {
            var place = now.FailedAt is { } position ? $" at position {position}" : "";
            var next = now.NextRetry is null ? "must be resumed" : "will try again";
            return Describe(
                NodeProblemCodes.ActorParked,
                $"is parked{place} and {next}.",
                "Fix the error that the log shows. To retry or skip the message, run: gossip actor "
                + "resume");
        }

        return now.IsWaiting
            ? Describe(
                NodeProblemCodes.ActorWaiting,
                "is waiting for its database.",
                "If this lasts, check the database that holds the actors' snapshots.")
            : null;

        NodeProblem Describe(string code, string state, string remedy) =>
            new(code, $"Topic actor '{name}' of '{topic}' {state}", remedy)
            {
                Topic = topic.Value,
                Subject = name,
                StartLevel = now.FormerName is null ? LogLevel.None : LogLevel.Warning,
            };
    }

    private async Task VerifyAsync(TopicActorProgress actor, CancellationToken stop)
    {
        if (actor.Bookmark.Handled is > 0 and var handled
            && !_attached.ContainsKey((actor.Registration.Topic, actor.Registration.Name)))
        {
            var found = await parts.Storage
                .AskAsync(store => store.ReadDeliveredAsync(actor.Topic, handled - 1, 1, 1, stop))
                .ConfigureAwait(false);
            actor.Bookmark.Verify(found.FirstOrDefault());
        }
    }
}
