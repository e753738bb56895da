using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>Lets every node publish to every topic, with idle times and floods.</summary>
internal sealed class MemoryTraffic(MemoryWorld world)
{
    private readonly Cluster _cluster = world.Cluster;
    private bool _isStopped;
    private int _published;

    public void Start()
    {
        foreach (var node in _cluster.Nodes)
        {
            PublishRepeatedly(node, world.Public, TimeSpan.FromSeconds(3));
            PublishRepeatedly(node, world.Owned, TimeSpan.FromSeconds(3));
            PublishRepeatedly(node, world.Durable, TimeSpan.FromSeconds(40));
        }
    }

    public void Stop() => _isStopped = true;

    public void PublishOnEveryNode() =>
        _cluster.Nodes.ToList().ForEach(node => Publish(node, world.Public));

    /// <summary>Publishes several times the smallest quota within about two seconds.</summary>
    public void Flood(SimulatedNode node, TopicRef topic)
    {
        var pace = TimeSpan.FromMilliseconds(_cluster.Draw.Pick([0.2, 2, 12]));
        for (var i = 0; i < 150; i++)
        {
            var bytes = _cluster.Draw.Chance(0.01) ? 70_000 : _cluster.Draw.Random.Next(2000);
            _cluster.Time.In(pace * i, () => Publish(node, topic, bytes));
        }
    }

    /// <summary>An author is sometimes idle for one period, or for more than ten.</summary>
    private void PublishRepeatedly(SimulatedNode node, TopicRef topic, TimeSpan mean)
    {
        var wait = _cluster.Draw.Chance(0.06)
            ? TimeSpan.FromSeconds(_cluster.Draw.Pick([50, 70, 130, 200, 750]))
            : _cluster.Draw.Around(mean);
        _cluster.Time.In(wait, () =>
        {
            if (!_isStopped)
            {
                Publish(node, topic);
                PublishRepeatedly(node, topic, mean);
            }
        });
    }

    private void Publish(SimulatedNode node, TopicRef topic, int bytes = 0)
    {
        if (!node.IsFrozen)
        {
            node.Publish(topic.Id, null, Encoding.UTF8.GetBytes($"{++_published}".PadRight(bytes)));
        }
    }
}
