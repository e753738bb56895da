using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A hub of two members in odd seeds and three in even ones, with sites. One more machine stays
/// switched off until it gets a copy of another node's disk.
/// </summary>
internal sealed class AccidentWorld
{
    public static readonly TopicRef Messages = TopicRef.Public(new("messages"));

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly SortedDictionary<int, SimulatedProcess> _processes = [];
    private readonly Dictionary<Did, TopicRef> _siteTopics = [];

    public AccidentWorld(Trial trial)
    {
        var members = 3 - (trial.Seed % 2);
        Cluster = trial.In(new(new()
        {
            Nodes = Math.Max(members + 2, trial.Nodes) + 1,
            Seed = trial.Seed,
            Mutation = trial.Mutation,
            Topics = [],
            HasRightClocks = true,
            DialsOf = node => Enumerable.Range(0, members).Where(member => member != node),
        }));
        Ledger = new(Cluster);
        Members = [.. Cluster.Nodes.Take(members)];
        Cluster.Watch.Happened += (node, effect) => this[node].Perform(effect);
        Cluster.Dead.Add(Spare.Number);
        foreach (var node in Cluster.Core)
        {
            Configure(node);
            Start(node);
        }

        // The last site is added after this image, so that a restored owner lacks its topic.
        var sites = Cluster.Core.Skip(members).ToList();
        sites[..^1].ForEach(Enrol);
        EarlyImage = Members[0].TakeImage();
        Enrol(sites[^1]);
    }

    public Cluster Cluster { get; }

    public AccidentLedger Ledger { get; }

    /// <summary>The first one owns the topics of the sites.</summary>
    public List<SimulatedNode> Members { get; }

    public List<SimulatedNode> Sites { get; } = [];

    public SimulatedNode Spare => Cluster.Nodes[^1];

    public DiskImage EarlyImage { get; }

    public IEnumerable<SimulatedProcess> Running => _processes.Values.Where(p => p.IsRunning);

    public SimulatedProcess this[SimulatedNode node] => _processes[node.Number];

    /// <summary>Returns the topic in which a node publishes.</summary>
    public TopicRef TopicOf(SimulatedNode node) =>
        _siteTopics.GetValueOrDefault(node.Did, Messages);

    public void Start(SimulatedNode node, bool asksPeers = true)
    {
        _processes[node.Number] = new(Cluster, node, Ledger);
        this[node].Start(asksPeers);
    }

    public void Publish(SimulatedNode node, int messagesMax)
    {
        for (var left = Cluster.Draw.Random.Next(1, messagesMax + 1); left > 0; left--)
        {
            Ledger.Publish(this[node], TopicOf(node));
        }
    }

    public void Invite(SimulatedNode site) =>
        Govern(TopicOf(site), new PolicyCommand.Invite(site.Did, true, 0, ""));

    public void Govern(TopicRef topic, PolicyCommand command)
    {
        var call = Members[0].Govern(topic, command);
        RunFor(1);
        Broken.Unless(Members[0].Record.Receipts.ContainsKey(call), $"{command} has failed");
    }

    public void RunFor(double seconds)
    {
        var end = Cluster.Time.Now + TimeSpan.FromSeconds(seconds);
        while (Cluster.Time.Now < end)
        {
            Cluster.RunFor(Tick);
            Running.ToList().ForEach(process => process.Step());
        }
    }

    private void Configure(SimulatedNode node)
    {
        Did[] hubs = [.. Members.Select(member => member.Did)];
        var options = node.Options with { JoinOffersFrom = hubs };
        if (!Members.Contains(node))
        {
            node.Options = options with { Preset = GossipPreset.Site };
            return;
        }

        node.Options = options with { Preset = GossipPreset.Hub, Members = hubs };
        node.Join(Messages, null);
        node.Join(SimulatedSchedules.TopicName);
    }

    private void Enrol(SimulatedNode site)
    {
        var owner = Members[0];
        var (topic, first) = TopicCreation.Of(
            new(owner.Did, 1, owner.Options.Network, ""), new SimulatedKeys(0),
            Cluster.Draw.Number(), new($"site/{site.Number}", new(), 0), Cluster.Epoch);
        Cluster.Watch.Committed(owner.Number, first);
        owner.Join(topic, first);
        _siteTopics[site.Did] = topic;
        foreach (var member in Members.Skip(1))
        {
            owner.Govern(topic, new PolicyCommand.Invite(member.Did, true, 0, ""));
            owner.Govern(topic, new PolicyCommand.Appoint(member.Did, PolicyRole.Successor));
        }

        Invite(site);
        RunFor(5);
        Sites.Add(site);
    }
}
