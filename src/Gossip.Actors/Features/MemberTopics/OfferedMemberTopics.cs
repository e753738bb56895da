using System.Collections.Concurrent;

namespace Gossip.Actors.Features.MemberTopics;

/// <summary>
/// The topics that cluster members have offered, and that wait to be joined. It has room for all
/// topics of a node. Thread-safe.
/// </summary>
internal sealed class OfferedMemberTopics
{
    private readonly ConcurrentDictionary<TopicRef, Effect.JoinMemberTopic> _offers = new();
    private readonly Pulse _additions = new();

    /// <summary>Completes at the next offer. Take it before you look.</summary>
    public Task NextOffer => _additions.Next;

    public IEnumerable<Effect.JoinMemberTopic> All =>
        _offers.Values.OrderBy(offer => offer.Topic.Name.Value, StringComparer.Ordinal);

    public void Add(Effect.JoinMemberTopic offer)
    {
        if (_offers.Count < WireLimits.TopicsMax)
        {
            _offers.AddOrUpdate(
                offer.Topic, offer, (_, known) => offer.Latest is null ? known : offer);
            _additions.Beat();
        }
    }

    /// <summary>Keeps an offer that has replaced this one meanwhile.</summary>
    public void Remove(Effect.JoinMemberTopic offer) => _offers.TryRemove(new(offer.Topic, offer));
}
