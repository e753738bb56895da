namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Keeps all memory topics together within <c>retention.memory-bytes-max</c>. The largest topics
/// shrink to one size, so a flood takes nothing from a topic that holds less than its share.
/// </summary>
internal sealed class MemoryShares(long bytesMax)
{
    private readonly Dictionary<TopicRef, long> _used = [];
    private long _total;
    private TopicRef _largest;

    public void Handle(Signal signal, Outbox outbox)
    {
        if (signal is Signal.MemoryUsed(var topic, var bytes))
        {
            Record(topic, bytes);
        }
        else if (signal is Signal.TopicCarried { IsLeft: true } left)
        {
            Record(new(left.Topic, left.Name), 0);
        }
        else
        {
            return;
        }

        if (_total > bytesMax)
        {
            Reclaim(outbox);
        }

        var most = _used.GetValueOrDefault(_largest);
        outbox.Add(new Effect.Show(
            new StatusView.Memory(_total, most > 0 ? _largest : default, most)));
    }

    private void Record(TopicRef topic, long bytes)
    {
        _total += bytes - (_used.Remove(topic, out var before) ? before : 0);
        if (bytes > 0)
        {
            _used[topic] = bytes;
        }

        if (topic == _largest && bytes < before && _used.Count > 0)
        {
            _largest = _used.MaxBy(used => used.Value).Key;
        }
        else if (bytes > _used.GetValueOrDefault(_largest))
        {
            _largest = topic;
        }
    }

    /// <summary>Frees more than is needed, so that the next entries do not start this again.
    /// </summary>
    private void Reclaim(Outbox outbox)
    {
        var room = MemoryUpkeep.BelowQuota(bytesMax);
        var smallestFirst = _used.OrderBy(used => (used.Value, used.Key.Id)).ToArray();
        foreach (var (index, (topic, bytes)) in smallestFirst.Index())
        {
            var share = Math.Min(bytes, room / (smallestFirst.Length - index));
            room -= share;
            if (share < bytes)
            {
                _total -= bytes - share;
                _used[topic] = share;
                outbox.Tell(new Signal.MemoryReclaimed(topic.Id, share));
            }
        }
    }
}
