using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Creates one instance of a topic actor, and gives it access to its node.</summary>
internal sealed class TopicActorContext(
    TopicActorRegistration registration, TopicActorParts parts, IActorRef supervisor,
    IActorRef feed, CancellationToken stop)
    : IIndirectActorProducer
{
    [ThreadStatic]
    private static TopicActorContext? _current;

    /// <summary>The context of the instance that is being created on this thread.</summary>
    public static TopicActorContext? Current => _current;

    public TopicName Topic => registration.Topic;

    public MessageTypes Messages => parts.Messages;

    public IActorRef StableSelf => supervisor;

    public IActorRef Feed => feed;

    /// <summary>Cancelled when the node stops.</summary>
    public CancellationToken Stopping => stop;

    public Type ActorType => typeof(TopicActor);

    public ActorBase Produce()
    {
        _current = this;
        try
        {
            return registration.Create();
        }
        finally
        {
            _current = null;
        }
    }

    public void Release(ActorBase actor)
    {
    }

    public void Check(TopicName to, ImmutableArray<Payload> payloads)
    {
        PublishValidator.Check(to);
        parts.Topics.IdOf(to);
        PublishValidator.Check(payloads.AsSpan(), parts.Node.Options.Sizes);
    }

    /// <summary>
    /// Publishes with a key, so that it is safe to retry while a disk is full or a topic restarts.
    /// </summary>
    /// <exception cref="GossipException">The publish is refused permanently.</exception>
    public async Task PublishAsync(TopicName to, ImmutableArray<Payload> payloads, EntryId cause)
    {
        parts.Stored.Record(registration);
        var options = new PublishOptions
        {
            Key = new($"actor/{registration.Name}/{cause}"),
            AllowsAnyContent = true,
        };
        while (true)
        {
            try
            {
                await parts.Publisher
                    .PublishAsync(new TopicRef(parts.Topics.IdOf(to), to), payloads, options, stop)
                    .ConfigureAwait(false);
                return;
            }
            catch (GossipException e) when (e.Code is "topic-busy" or "topic-failed"
                || e.Code.StartsWith("store-", StringComparison.Ordinal))
            {
                await Task.Delay(parts.Node.Options.Times.ActorRetry, parts.Node.Time, stop)
                    .ConfigureAwait(false);
            }
        }
    }

    public Task PersistAsync(long position, Payload payload)
    {
        parts.Stored.Record(registration);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        feed.Tell(new TopicActorMessage.Persist(position, payload, done));
        return done.Task;
    }

    /// <summary>
    /// Saves the actor's state. A failure only makes the next replay longer, so it is logged and
    /// the actor goes on.
    /// </summary>
    public void Save(TopicActorMessage.Save asked, ActorState state)
    {
        parts.Stored.Record(registration);
        try
        {
            var bytes = state.Save();
            var most = parts.Node.Options.Sizes.ActorSnapshotBytesMax;
            feed.Tell(bytes.Length <= most
                ? new TopicActorMessage.Saved(asked, bytes) { Shape = state.Shape.Parts }
                : Refused($"{bytes.Length} bytes, at most {most} (actor-snapshot-bytes-max)"));
        }
#pragma warning disable CA1031 // Not swallowed: a snapshot only spares a replay.
        catch (Exception e)
#pragma warning restore CA1031
        {
            feed.Tell(Refused($"{e.GetType().Name}: {e.Message}"));
        }

        TopicActorMessage.Saved Refused(string reason)
        {
            parts.Node.Logger.SnapshotFailed(registration.Name, reason);
            return new(asked, null, reason);
        }
    }
}
