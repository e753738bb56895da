namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// The topics that wait for an answer to an erasure request on one link. A page of erasures can
/// take half a minute on a slow link, and a repeated request would bring a copy of it.
/// </summary>
internal sealed class AwaitedErasures(Link link, GossipTimeoutOptions times)
{
    /// <summary>By topic, when its request was sent or last reported as delayed.</summary>
    private readonly SortedDictionary<TopicId, TimeSpan> _renewed = [];

    public bool IsEmpty => _renewed.Count == 0;

    public bool HasWaitedSince(TimeSpan time) => _renewed.Values.Any(renewed => renewed <= time);

    public void Add(TopicId topic, TimeSpan now) => _renewed[topic] = now;

    public void Remove(TopicId topic) => _renewed.Remove(topic);

    /// <summary>Reports a delay, or forgets requests that the link does not explain.</summary>
    public void Check(bool isDelayed, TimeSpan now, Outbox outbox)
    {
        foreach (var (topic, renewed) in _renewed.ToArray())
        {
            if (now - renewed >= times.PullTimeout)
            {
                _renewed.Remove(topic);
            }
            else if (isDelayed)
            {
                _renewed[topic] = now;
                outbox.Tell(new Signal.ErasurePullDelayed(topic, link));
            }
        }
    }
}
