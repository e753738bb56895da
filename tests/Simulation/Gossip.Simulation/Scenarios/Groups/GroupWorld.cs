using Gossip.Actors;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The nodes of a <see cref="GroupScenario"/> and their links, which keep the order of messages. In
/// two thirds of the seeds the nodes form a star or a line, so that statuses must be relayed.
/// </summary>
internal sealed class GroupWorld
{
    public static readonly GroupId Group = new(TopicId.OfPublic(new("orders")), "invoicing");

    public static readonly string[] Types = ["placed", "canceled"];

    private readonly Dictionary<(int From, int To), Wire> _wires = [];
    private readonly Shape _shape;

    private int[] _sides;
    private long _links;

    public GroupWorld(Trial trial, bool hasFaults, bool hasDefaultTimes = false)
    {
        var (nodes, seed) = (trial.Nodes, trial.Seed);
        Mutation = trial.Mutation;
        HasDefaultTimes = hasDefaultTimes;
        (Draw, HasFaults) = (new(seed), hasFaults);
        (_shape, _sides) = ((Shape)(seed % 3), new int[nodes]);
        (RunsOnOneNode, IsPinned) = (seed % 7 == 1, seed % 7 == 2);
        DoTypesDiffer = hasFaults && !hasDefaultTimes && seed % 5 < 2;
        IsAged = hasFaults && !hasDefaultTimes && seed % 2 == 0;
        History = new(logs: IsAged ? 40 : 0);
        Ledger = new(this);
        Nodes = [.. Enumerable.Range(0, nodes).Select(number => new GroupNode(this, number))];
        Time.In(TimeSpan.Zero, Replicate);
    }

    private enum Shape
    {
        Mesh,
        Star,
        Line,
    }

    public VirtualTime Time { get; } = new();

    public Draw Draw { get; }

    public GroupLedger Ledger { get; }

    public List<GroupNode> Nodes { get; }

    public GroupHistory History { get; }

    /// <summary>Whether the topic has old logs, and nodes are replaced.</summary>
    public bool IsAged { get; }

    public bool HasFaults { get; }

    /// <summary>Workers have the default options, and only the scenario causes stalls.</summary>
    public bool HasDefaultTimes { get; }

    public Mutation Mutation { get; }

    public bool IsMesh => _shape == Shape.Mesh;

    public bool AreHandlersSlow { get; set; }

    public bool RunsOnOneNode { get; }

    public bool IsPinned { get; }

    /// <summary>Whether a worker that joins may handle only one of the types.</summary>
    public bool DoTypesDiffer { get; set; }

    /// <summary>When a link was last opened or closed.</summary>
    public TimeSpan LinksChangedAt { get; private set; }

    public ConsumerGroupOptions Times => HasDefaultTimes ? new() : new()
    {
        WorkerTimeout = TimeSpan.FromSeconds(HasFaults ? 1 : 5),
        JoinTimeout = TimeSpan.FromMilliseconds(200),
        MaxAttempts = 3,
        RetryDelay = TimeSpan.FromMilliseconds(100),
        MaxRetryDelay = TimeSpan.FromMilliseconds(400),
    };

    public TimeSpan Delay(int millisecondsMax) =>
        TimeSpan.FromMilliseconds(Draw.Random.NextDouble() * millisecondsMax);

    public TypeSelection DrawTypes()
    {
        string[] types = DoTypesDiffer && Draw.Chance(0.6) ? [Types[Draw.Random.Next(2)]] : Types;
        return TypeSelection.Of(types.Select(type => ((string?)type, (string?)null)));
    }

    public WorkerSettings SettingsOf(int node) => Times.ToSettings(Nodes[node].Did) with
    {
        Name = $"worker-{node}",
        RunsOnOneNode = RunsOnOneNode,
        Pinned = IsPinned ? [.. Nodes.Select(n => $"worker-{n.Number}")] : [],
    };

    /// <summary>One step of a deployment that gives every node a worker for all types.</summary>
    public void DeployEverywhere()
    {
        Nodes.ForEach(node => node.Join());
        Nodes.Find(node => !Types.All(node.Types.Includes))?.Leave(shutsDown: false);
    }

    /// <summary>Without faults, a node does not shut down if that would part the others.</summary>
    public bool MayShutDown(GroupNode node) =>
        HasFaults || (node.Number > 0 && _shape != Shape.Line);

    public IEnumerable<GroupNode> PeersOf(GroupNode node) =>
        Nodes.Where(other => _wires.ContainsKey((node.Number, other.Number)));

    /// <summary>The node, and all that it reaches directly or through others.</summary>
    public List<GroupNode> ComponentOf(GroupNode node)
    {
        List<GroupNode> found = [node];
        for (var i = 0; i < found.Count; i++)
        {
            found.AddRange([.. PeersOf(found[i]).Except(found)]);
        }

        return found;
    }

    public void Partition()
    {
        _sides = [.. Nodes.Select(_ => Draw.Random.Next(2))];
        Ledger.Count("partitions");
        UpdateLinks();
    }

    public void Heal()
    {
        Array.Clear(_sides);
        UpdateLinks();
    }

    /// <summary>Closes at once the links that cannot be, and opens the others soon.</summary>
    public void UpdateLinks()
    {
        foreach (var (one, other) in
            from one in Nodes from other in Nodes where one != other select (one, other))
        {
            if (!MayLink(one, other) && _wires.Remove((one.Number, other.Number), out var wire))
            {
                LinksChangedAt = Time.Now;
                one.Tell(new Signal.PeerDown(wire.Link, "closed"));
            }
            else if (one.Number < other.Number && MayLink(one, other))
            {
                Time.In(Delay(40), () => Open(one, other));
            }
        }
    }

    public void Send(GroupNode from, Link link, GossipMessage message)
    {
        if (_wires.FirstOrDefault(w => w.Key.From == from.Number && w.Value.Link == link)
            is not (var ends, { } wire))
        {
            return;
        }

        var report = (GossipMessage.GroupReport)message;
        Ledger.Count("partial_statuses", report.Label is { IsPartial: true } ? 1 : 0);
        Ledger.Count("status_requests", report.Request == StatusRequest.None ? 0 : 1);
        wire.BusyUntil = new[] { wire.BusyUntil, Time.Now + Delay(15) }.Max();
        Time.In(wire.BusyUntil - Time.Now, () =>
        {
            if (_wires.GetValueOrDefault(ends) == wire)
            {
                Nodes[ends.To].Tell(new Signal.Received(link, from.Did, message, 0));
            }
        });
    }

    private bool MayLink(GroupNode one, GroupNode other) =>
        one.IsUp && other.IsUp && _sides[one.Number] == _sides[other.Number] && _shape switch
        {
            Shape.Star => one.Number == 0 || other.Number == 0,
            Shape.Line => Math.Abs(one.Number - other.Number) == 1,
            _ => true,
        };

    private void Open(GroupNode one, GroupNode other)
    {
        var link = new Link(++_links);
        if (MayLink(one, other) && _wires.TryAdd((one.Number, other.Number), new(link)))
        {
            (_wires[(other.Number, one.Number)], LinksChangedAt) = (new(link), Time.Now);
            foreach (var (node, peer) in new[] { (one, other), (other, one) })
            {
                node.Tell(new Signal.Subscribed(link, peer.Did, Group.Topic, true)
                {
                    TakesPartInGroups = true,
                });
            }
        }
    }

    private void Replicate()
    {
        Draw.Pick(Nodes).Replica.Pull();
        Time.In(Delay(HasDefaultTimes ? 100 : 20), Replicate);
    }

    private sealed class Wire(Link link)
    {
        public Link Link => link;

        public TimeSpan BusyUntil { get; set; }
    }
}
