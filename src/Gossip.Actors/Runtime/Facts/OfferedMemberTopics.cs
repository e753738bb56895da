using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;
using Gossip.Actors.Wire;

namespace Gossip.Actors.Runtime;

/// <summary>
/// The topics that cluster members have offered, and that wait to be joined. It has room for all
/// topics of a node. Thread-safe.
/// </summary>
internal sealed class OfferedMemberTopics
{
    private readonly ConcurrentDictionary<TopicRef, Did> _senders = new();
    private readonly Pulse _additions = new();

    /// <summary>Completes at the next offer. Take it before you look.</summary>
    public Task NextOffer => _additions.Next;

    public IEnumerable<(TopicRef Topic, Did Sender)> All => _senders
        .Select(offer => (Topic: offer.Key, Sender: offer.Value))
        .OrderBy(offer => offer.Topic.Name.Value, StringComparer.Ordinal);

    public void Add(TopicRef topic, Did sender)
    {
        if (_senders.Count < WireLimits.TopicsMax && _senders.TryAdd(topic, sender))
        {
            _additions.Beat();
        }
    }

    public void Remove(TopicRef topic) => _senders.TryRemove(topic, out _);
}
