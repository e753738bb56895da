using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors.Replay;
using Gossip.Actors.Features.TopicActors.State;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Creates one instance of a topic actor, and gives it access to its node.</summary>
internal sealed class TopicActorContext(
    TopicActorProgress progress, TopicActorParts parts, IActorRef supervisor, IActorRef feed,
    CancellationToken stop)
    : IIndirectActorProducer
{
    [ThreadStatic]
    private static TopicActorContext? _current;

    private IAsyncDisposable? _services;

    /// <summary>The context of the instance that is being created on this thread.</summary>
    public static TopicActorContext? Current => _current;

    public TopicName Topic => Registration.Topic;

    public MessageTypes Messages => parts.Messages;

    public IActorRef StableSelf => supervisor;

    public IActorRef Feed => feed;

    /// <summary>Cancelled when the node stops.</summary>
    public CancellationToken Stopping => stop;

    public Bookmark Bookmark => progress.Bookmark;

    public ApplicationProgress? Application => progress.Application;

    public ReaderProgress Reader => progress.Reader;

    public Type ActorType => typeof(TopicActor);

    private TopicActorRegistration Registration => progress.Registration;

    public ActorBase Produce()
    {
        _current = this;
        try
        {
            return Registration.Create();
        }
        finally
        {
            _current = null;
        }
    }

    public void Release(ActorBase actor)
    {
    }

    /// <summary>Takes the scope of the instance's services, which ends with the instance.</summary>
    public void Own(IAsyncDisposable services) => _services = services;

    public void ReleaseServices()
    {
        if (Interlocked.Exchange(ref _services, null) is { } services)
        {
            _ = Task.Run(() => services.DisposeAsync().AsTask(), CancellationToken.None);
        }
    }

    /// <param name="to">The topic.</param>
    /// <param name="payload">The payload.</param>
    /// <param name="joins">Whether a public topic is joined if necessary.</param>
    public void Check(TopicName to, Payload payload, bool joins)
    {
        PublishValidator.Check(to);
        if (!joins || !to.IsPublic)
        {
            parts.Host.IdOf(to);
        }

        PublishValidator.Check([payload], parts.Node.Options.Sizes);
    }

    /// <inheritdoc cref="ITopicActorHost.IdentifyAsync"/>
    public Task<Payload?[]> IdentifyAsync(TopicName to, IReadOnlyList<ActorOutput> outputs) =>
        RetryAsync(to, () => parts.Host.IdentifyAsync(Registration.Name, to, outputs, stop));

    /// <summary>Publishes with a key, so that it is safe to retry.</summary>
    /// <returns>False if other content was published for this cause, and so this was not.</returns>
    /// <exception cref="GossipException">The publish is refused permanently.</exception>
    public Task<bool> PublishAsync(TopicName to, ImmutableArray<Payload> payloads, string cause)
    {
        parts.Stored.Record(Registration);
        var options = new PublishOptions { Key = new($"actor/{Registration.Name}/{cause}") };
        return RetryAsync(to, async () =>
        {
            try
            {
                await parts.Host.PublishAsync(to, payloads, options, stop).ConfigureAwait(false);
                return true;
            }
            catch (GossipException e) when (e.Code == GossipErrorCodes.KeyConflict)
            {
                return false;
            }
        });
    }

    public Task PersistAsync(long position, Payload payload)
    {
        parts.Stored.Record(Registration);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        feed.Tell(new TopicActorMessage.Persist(position, payload, done));
        return done.Task;
    }

    /// <summary>
    /// Saves the actor's state. A failure only makes the next replay longer, so it is logged and
    /// the actor goes on.
    /// </summary>
    public void Save(TopicActorMessage.Save asked, IActorState state)
    {
        parts.Stored.Record(Registration);
        try
        {
            var most = parts.Node.Options.Sizes.ActorSnapshotBytesMax;
            var saved = state.Save(most);
            if (saved.WhyNotJson is { } reason && !progress.HasReportedFormat)
            {
                progress.HasReportedFormat = true;
                parts.Node.Logger.StateNotJson(Registration.Name, reason);
            }

            var bytes = saved.Bytes.Length;
            feed.Tell(bytes <= most
                ? new TopicActorMessage.Saved(asked, saved)
                : Refused(
                    $"it has {bytes} bytes, but the limit is {most} (actor-snapshot-bytes-max)"));
        }
#pragma warning disable CA1031 // Not swallowed: a snapshot only spares a replay.
        catch (Exception e)
#pragma warning restore CA1031
        {
            feed.Tell(Refused($"{e.GetType().Name}: {e.Message}"));
        }

        TopicActorMessage.Saved Refused(string reason)
        {
            parts.Node.Logger.SnapshotFailed(Registration.Name, reason);
            return new(asked, null, reason);
        }
    }

    /// <summary>Joins a topic, and repeats a call while a disk is full or the topic restarts.
    /// </summary>
    private async Task<T> RetryAsync<T>(TopicName topic, Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                await parts.Host.JoinAsync(topic, stop).ConfigureAwait(false);
                return await call().ConfigureAwait(false);
            }
            catch (GossipException e)
                when (e.Code is GossipErrorCodes.TopicBusy or GossipErrorCodes.TopicFailed
                || e.Code.StartsWith("store-", StringComparison.Ordinal))
            {
                await Task.Delay(parts.Node.Options.Times.ActorRetry, parts.Node.Time, stop)
                    .ConfigureAwait(false);
            }
        }
    }
}
