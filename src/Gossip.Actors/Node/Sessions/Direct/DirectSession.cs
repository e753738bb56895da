using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Node.Sessions.Direct;

/// <summary>
/// The routes that use one session. Its actor fetches their batches in turn whenever the link has
/// room, so waiting messages stay in their route, and no send queue can drop them. Only
/// <see cref="Enqueue"/> and <see cref="Wake"/> are thread-safe.
/// </summary>
internal sealed class DirectSession(DirectRoutes routes, IActorRef actor) : IThreadPoolWorkItem
{
    private readonly Dictionary<TopicId, DirectRoute> _attached = [];
    private readonly ConcurrentQueue<DirectRoute> _ready = new();

    /// <summary>Attaches the route of a topic while the topic is shared with the peer.</summary>
    public void Update(Signal.Subscribed topic)
    {
        if (topic is (_, var peer, var id, true) { DirectInstance: { } instance }
            && !_attached.ContainsKey(id))
        {
            _attached[id] = routes.Attach(id, peer, instance, this);
        }
        else if (!topic.IsSubscribed && _attached.Remove(topic.Topic, out var route))
        {
            route.Detach(this);
        }
    }

    public void DetachAll()
    {
        foreach (var route in _attached.Values)
        {
            route.Detach(this);
        }

        _attached.Clear();
    }

    /// <summary>A rate limit can delay the sharing of a topic until after its first batch.
    /// </summary>
    public void Receive(Peer sender, GossipMessage.DirectMessages batch)
    {
        var route = _attached.GetValueOrDefault(batch.Topic)
            ?? routes.FindOrAdd(batch.Topic, sender.Did, sender.Instance);
        route.Receive(batch);
    }

    public GossipMessage.DirectMessages? NextBatch()
    {
        while (_ready.TryDequeue(out var route))
        {
            if (route.NextBatch(this) is { } batch)
            {
                return batch;
            }
        }

        return null;
    }

    public void Enqueue(DirectRoute route) => _ready.Enqueue(route);

    /// <summary>
    /// Runs the actor on this thread if possible. If more messages are expected, it runs after the
    /// other work in the thread pool instead, so that they share a frame without a timer.
    /// </summary>
    public void Wake(bool expectsMore)
    {
        if (expectsMore)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else
        {
            Execute();
        }
    }

    public void Execute() =>
        HandOff.Run(static target => target.Tell(new BatchReady(), ActorRefs.NoSender), actor);

    /// <summary>Tells the session's actor to call <see cref="NextBatch"/>.</summary>
    public sealed record BatchReady : IDeadLetterSuppression;
}
