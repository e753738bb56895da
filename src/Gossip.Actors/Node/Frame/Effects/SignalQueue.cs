using Akka.Actor;
using Akka.Dispatch.MessageQueues;
using Akka.Event;

namespace Gossip.Actors.Node.Frame.Effects;

/// <summary>
/// Bounded queue of one actor's messages. When it is full, messages from the network are dropped
/// and reported to the event stream, which returns their credit; they are sent again later. Of
/// signals that state a complete fact, the newest of each key waits beside the queue, so nothing
/// important is lost and no sender ever waits.
/// </summary>
internal sealed class SignalQueue(int max, EventStream events) : IMessageQueue
{
    private readonly Lock _gate = new();
    private readonly Queue<Envelope> _queue = new();

    /// <summary>
    /// Newer than all messages in the queue, which is full while any of them waits. There may be
    /// one for each of a million logs, so none is searched for.
    /// </summary>
    private readonly LinkedList<(object Key, Envelope Envelope)> _overflow = [];
    private readonly Dictionary<object, LinkedListNode<(object, Envelope)>> _overflowByKey = [];

    private long _replaced;

    public bool HasMessages => Count > 0;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _queue.Count + _overflow.Count;
            }
        }
    }

    /// <summary>Number of facts that a newer one of the same key replaced.</summary>
    public long Replaced
    {
        get
        {
            lock (_gate)
            {
                return _replaced;
            }
        }
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        lock (_gate)
        {
            if (_queue.Count < max || !IsBounded(envelope.Message))
            {
                _queue.Enqueue(envelope);
                return;
            }

            if (KeyOf((Signal)envelope.Message) is { } key)
            {
                if (_overflowByKey.TryGetValue(key, out var older))
                {
                    _overflow.Remove(older);
                    _replaced++;
                }

                _overflowByKey[key] = _overflow.AddLast((key, envelope));
                return;
            }
        }

        events.Publish(new Dropped(
            envelope.Message, "The mailbox is full.", envelope.Sender, receiver));
    }

    public bool TryDequeue(out Envelope envelope)
    {
        lock (_gate)
        {
            if (!_queue.TryDequeue(out envelope))
            {
                return false;
            }

            if (_overflow.First is { Value: var oldest } && _queue.Count < max)
            {
                _overflow.RemoveFirst();
                _overflowByKey.Remove(oldest.Key);
                _queue.Enqueue(oldest.Envelope);
            }

            return true;
        }
    }

    /// <summary>Moves all messages to the dead letters, so that callers get an error.</summary>
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }

    /// <summary>
    /// Whether the queue's limit applies. Calls are limited by <c>sizes.publishes-max</c>, pages by
    /// how many are read at once, and answers by what the actor asked for.
    /// </summary>
    private static bool IsBounded(object message) => message is Signal
        and not (Signal.Called or Signal.Send { Message: GossipMessage.PullResponse });

    /// <summary>Key of the fact that a signal states; null for signals that may be lost.</summary>
    private static object? KeyOf(Signal signal) => signal switch
    {
        Signal.Frame or Signal.Received or Signal.Send => null,
        Signal.Misbehaved or Signal.NotSigned or Signal.PromiseKept => null,
        Signal.PeerRestrictions => nameof(Signal.PeerRestrictions),
        Signal.PeersKnown => nameof(Signal.PeersKnown),
        Signal.ProbeAsked => nameof(Signal.ProbeAsked),
        Signal.PeerUp(var link, _) => (nameof(Signal.PeerUp), link),
        Signal.PeerDown(var link, _) => (nameof(Signal.PeerUp), link),
        Signal.Subscribed(var link, _, var topic, _) => (nameof(Signal.Subscribed), link, topic),
        Signal.ErasuresChanged(var topic, _) => (nameof(Signal.ErasuresChanged), topic),
        Signal.HeldByCustodian(var topic, _) => (nameof(Signal.HeldByCustodian), topic),
        Signal.HeldByPeers(var topic, _) => (nameof(Signal.HeldByPeers), topic),
        Signal.KeepPassed(var topic, _) => (nameof(Signal.KeepPassed), topic),
        Signal.LimitsDeclared(var topic, _) => (nameof(Signal.LimitsDeclared), topic),
        Signal.FastestPeersChanged(var topic, _) => (nameof(Signal.FastestPeersChanged), topic),
        Signal.MemoryUsed(var topic, _) => (nameof(Signal.MemoryUsed), topic.Id),
        Signal.MemoryReclaimed(var topic, _) => (nameof(Signal.MemoryReclaimed), topic),
        Signal.AllAdvanced(var topic, _) => (nameof(Signal.AllAdvanced), topic),
        Signal.MeshChanged(var topic, _) => (nameof(Signal.MeshChanged), topic),
        Signal.Advanced(var topic, var digest) => (nameof(Signal.Advanced), topic, digest.Log),
        // A peer decides how many it sends: on overflow its newest is kept, and a round brings the
        // rest.
        Signal.DigestsReceived(var link, var topic, var round, _) =>
            (nameof(Signal.DigestsReceived), link, topic, round),
        _ => signal,
    };
}
