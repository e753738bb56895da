using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// Observes what a catch-up does to the rest of a node: it counts lost peers, and times a message
/// on a second topic.
/// </summary>
internal sealed class LinkObserver
{
    public static readonly TopicName Topic = new("other");

    private readonly GossipNode _node;
    private readonly Receiver _receiver = new();
    private readonly DisconnectCounter _disconnects;

    public LinkObserver(GossipNode node, CancellationToken stop)
    {
        _node = node;
        _disconnects = new(node, stop);
        _ = FollowAsync(stop);
    }

    public async Task<JsonObject> PublishAsync(CancellationToken stop)
    {
        var sample = new Sample(0, 0, 0, TimeProvider.System.GetTimestamp());
        await _node.PublishAsync(Topic, sample.ToBytes(Sample.BytesMin), stop);
        return [];
    }

    public JsonObject Report()
    {
        var report = _receiver.Latencies();
        report["disconnects"] = _disconnects.Count;
        return report;
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        await foreach (var delivered in _node.SubscribeAsync(Topic, 0, stop))
        {
            foreach (var payload in delivered.Entry.Payloads)
            {
                _receiver.Take(payload.Data.Span);
            }
        }
    }
}
