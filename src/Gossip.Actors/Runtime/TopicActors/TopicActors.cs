using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The topic actors that this node runs.</summary>
internal sealed class TopicActors(TopicActorParts parts, SignalRouter router) : IDisposable
{
    private readonly ConcurrentDictionary<(TopicName, string), TopicActorProgress> _attached =
        new();

    private readonly CancellationTokenSource _stop = new();

    public StoredActorNames Stored => parts.Stored;

    public ImmutableArray<TopicActorStatus> All =>
    [
        .. _attached.Values.Select(a => a.Status(parts.Outputs.Watermarks))
            .OrderBy(s => s.Topic.Value, StringComparer.Ordinal)
            .ThenBy(s => s.Name, StringComparer.Ordinal),
    ];

    /// <exception cref="GossipException">actor-name, actor-exists, store-…, stopped.</exception>
    public async Task<IActorRef> AttachAsync(
        TopicActorRegistration registration, CancellationToken stop)
    {
        var (topicName, name, _) = registration;
        TopicActorNames.Check(name);
        var topic = parts.Topics.IdOf(topicName);
        var history = await parts.Storage.AskAsync(store => store.HistoryAsync(topic, stop))
            .ConfigureAwait(false);
        parts.Persistence.Prepare();
        var beginning = new TopicActorBeginning();
        var progress = new TopicActorProgress(
            registration, topic, $"{topicName}/{name}/{history.Id}");
        if (!_attached.TryAdd((topicName, name), progress))
        {
            throw new GossipException(
                "actor-exists", $"Topic '{topicName}' already has an actor '{name}'.");
        }

        Stored.NoteAttached(registration);

        // The name is registered: from here on only the end of the node cancels.
        var stopping = _stop.Token;
        return progress.Actor = await router.ActorOf(new MachineId.Topic(topic))
            .Ask<IActorRef>(
                new TopicReplicaActor.Attachment(
                    ActorProps.Of<TopicActorSupervisor>(
                        () => new(progress, parts, beginning, Detach, stopping)),
                    name),
                stopping)
            .ConfigureAwait(false);
    }

    /// <summary>Removes a topic actor that has ended.</summary>
    public void Detach(TopicActorProgress progress) => _attached.TryRemove(
        new((progress.Registration.Topic, progress.Registration.Name), progress));

    /// <exception cref="GossipException">
    /// actor-unknown, actor-not-parked, actor-nothing-to-skip.
    /// </exception>
    public async Task ResumeAsync(TopicName topic, string name, bool skip, CancellationToken stop)
    {
        if (!_attached.TryGetValue((topic, name), out var attached))
        {
            throw new GossipException(
                "actor-unknown", $"This node runs no actor '{name}' on topic '{topic}'.");
        }

        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        attached.Actor.Tell(new TopicActorMessage.Resume(skip, done));
        await done.Task.WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Saves snapshots before retention removes entries that a restart from an older snapshot would
    /// need. An actor that does not answer delays it until the next sweep at most.
    /// </summary>
    public async Task SaveAsync(TopicId topic)
    {
        Task saved = Task.WhenAll(_attached.Values
            .Where(a => a.Topic == topic
                && a.Now.State == TopicActorState.Running)
            .Select(a =>
            {
                var done = new TaskCompletionSource(
                    TaskCreationOptions.RunContinuationsAsynchronously);
                a.Actor.Tell(new TopicActorMessage.SaveNow(done), ActorRefs.NoSender);
                return done.Task;
            }));
        await saved.WaitAsync(parts.Node.Options.Retention.SweepInterval, parts.Node.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Stops all topic actors, each after its current entry, which is cancelled after half the
    /// time. Those that do not end in time are abandoned.
    /// </summary>
    /// <returns>Whether all have ended.</returns>
    public async Task<bool> StopAsync(TimeSpan timeout)
    {
        Task stopped = Task.WhenAll(_attached.Values.Select(a =>
            a.Actor.GracefulStop(timeout, new TopicActorMessage.Stop())));
        await stopped.WaitAsync(timeout / 2, parts.Node.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // An actor's own callbacks on the token may throw; that is ignored.
        await _stop.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _attached.IsEmpty;
    }

    /// <summary>Call after the actor system has ended.</summary>
    public void Dispose()
    {
        parts.Persistence.Dispose();
        _stop.Dispose();
    }
}
