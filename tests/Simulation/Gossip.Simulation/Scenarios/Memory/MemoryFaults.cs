using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>Draws the faults and the changes of policy in the memory scenario.</summary>
internal sealed class MemoryFaults(MemoryWorld world, MemoryTraffic traffic)
{
    private readonly Cluster _cluster = world.Cluster;
    private readonly Draw _draw = world.Cluster.Draw;
    private int _keys = world.Cluster.Nodes.Length;

    /// <summary>Plays one lasting fault with a few short events in it, and a calm time.</summary>
    public void PlayEpisode()
    {
        // The longest time exceeds ten periods, after which logs are forgotten.
        var length = TimeSpan.FromSeconds(_draw.Chance(0.08) ? 720 : _draw.Pick([1, 5, 20, 90]));
        for (var left = _draw.Random.Next(4); left > 0; left--)
        {
            var at = (length + TimeSpan.FromSeconds(3)) * _draw.Random.NextDouble();
            _cluster.Time.In(at, PlayEvent);
        }

        _draw.Pick<Action<TimeSpan>>([Isolate, Isolate, Split, Crash, Pause, Rotate, _ => { }])
            .Invoke(length);
        _cluster.RunFor(length);
        _cluster.Heal();
        _cluster.RunFor(TimeSpan.FromSeconds(_draw.Pick([4, 10, 50])));
    }

    private void PlayEvent()
    {
        var (node, topic) = (world.AnyNode(), _draw.Pick([world.Public, world.Owned]));
        switch (_draw.Random.Next(7))
        {
            case 0:
                traffic.Flood(node, topic);
                break;
            case 1:
                traffic.Flood(node, topic);
                _cluster.Time.In(_draw.Around(TimeSpan.FromMilliseconds(200)), () =>
                    Restart(world.AnyNode(), topic));
                break;
            case 2:
                Restart(node, topic);
                break;
            case 3:
                world.NoteFault(TimeSpan.Zero);
                node.Clock.Jump(TimeSpan.FromSeconds(_draw.Pick([-3600, -30, 30, 3600])));
                break;
            case 4:
                traffic.Flood(world.Guest, world.Owned);
                world.Owner.Govern(world.Owned, new PolicyCommand.Revoke(world.Guest.Did));
                break;
            case 5:
                world.Owner.Govern(world.Owned, new PolicyCommand.Revoke(world.Guest.Did));
                break;
            default:
                world.Owner.Govern(world.Owned, PolicyChanges.Invite(world.Guest));
                break;
        }
    }

    private void Restart(SimulatedNode node, TopicRef topic)
    {
        if (!node.IsFrozen)
        {
            world.NoteFault(TimeSpan.FromSeconds(1));
            world.ResumedAt[node.Number] = world.Now + TimeSpan.FromSeconds(1);
            node.Fail(new MachineId.Topic(topic.Id));
        }
    }

    private void Isolate(TimeSpan length)
    {
        var node = world.AnyNode();
        world.NoteFault(length);
        world.Absences.Add((node.Number, world.Now, world.Now + length));
        _cluster.Partition(node.Number);
    }

    private void Split(TimeSpan length)
    {
        world.NoteFault(length);
        _cluster.Partition([.. _cluster.Nodes.Where(_ => _draw.Chance(0.5)).Select(n => n.Number)]);
    }

    private void Crash(TimeSpan length)
    {
        world.NoteFault(length);
        var nodes = _draw.Chance(0.15) ? _cluster.Nodes : [world.AnyNode()];
        nodes.ToList().ForEach(node => _cluster.Crash(node, length * _draw.Random.NextDouble()));
    }

    private void Pause(TimeSpan length)
    {
        var node = world.AnyNode();
        world.NoteFault(length);
        world.Absences.Add((node.Number, world.Now, world.Now + length));
        world.ResumedAt[node.Number] = world.Now + length;
        node.Freeze(length);
    }

    /// <summary>Like the real command, it changes the key once the rotation is stored.</summary>
    private void Rotate(TimeSpan length)
    {
        var (node, key) = (world.AnyNode(), new SimulatedKeys(_keys++));
        if (!node.IsWhole)
        {
            return;
        }

        world.NoteFault(TimeSpan.FromSeconds(2));
        CallId[] calls = [node.Rotate(world.Public, key), node.Rotate(world.Owned, key)];
        _cluster.RunUntil(
            TimeSpan.FromSeconds(1), () => calls.All(node.Record.Receipts.ContainsKey));
        node.Stop();
        node.ReplaceKey(key);
        node.Start();
    }
}
