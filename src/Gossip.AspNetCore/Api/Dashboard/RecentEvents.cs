using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// The node's last events, and its last round with each peer. Entries are not among them: they are
/// counted by topic.
/// </summary>
internal sealed class RecentEvents(TimeProvider time)
{
    // What fits on a page; a busy cluster has a few an hour.
    private const int EventsMax = 50;

    private readonly Lock _gate = new();
    private readonly Queue<(long Number, EventShape Event)> _events = new();
    private readonly Dictionary<string, EventShape> _rounds = new(StringComparer.Ordinal);
    private long _count;

    public void Add(NodeEvent happened)
    {
        if (happened is NodeEvent.Created or NodeEvent.Received or NodeEvent.Missed)
        {
            return;
        }

        var shape = EventMapper.Shape(happened, time.GetUtcNow().ToUnixTimeMilliseconds());
        lock (_gate)
        {
            if (happened is NodeEvent.Exchanged)
            {
                _rounds[shape.Peer!] = shape;
                return;
            }

            if (happened is NodeEvent.PeerRemoved)
            {
                _rounds.Remove(shape.Peer!);
            }

            _events.Enqueue((++_count, shape));
            if (_events.Count > EventsMax)
            {
                _events.Dequeue();
            }
        }
    }

    public void AddTo(DashboardView view)
    {
        lock (_gate)
        {
            foreach (var (number, shape) in _events)
            {
                view.Set($"events/{number}", shape);
            }

            foreach (var (peer, round) in _rounds)
            {
                view.Set($"rounds/{peer}", round);
            }
        }
    }
}
