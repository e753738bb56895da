using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A hub of two nodes with its sites, which have only their preset and the hub's addresses and
/// keys. It checks the promises of a fleet, and measures what an idle site costs the hub.
/// </summary>
internal sealed class FleetScenario : Scenario
{
    private const int HubNodes = 2;
    private const int SalesPerSite = 3;

    private static readonly TimeSpan Keep = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(60);

    protected override void Play(Trial trial)
    {
        Broken.Unless(trial.Nodes > HubNodes, "a fleet needs at least three nodes");
        var cluster = trial.In(new(new()
        {
            Nodes = trial.Nodes,
            Seed = trial.Seed,
            Mutation = trial.Mutation,
            Topics = [],
            Forgets = true,
            DialsOf = node => Enumerable.Range(0, Math.Min(node, HubNodes)),
        }));
        var fleet = Enrol(cluster);
        trial.Figures["join_seconds_max"] = Await(cluster, 20, "not all nodes have joined", () =>
            fleet.Sites.All(site => site.Node.Record.Subscribers.Count == HubNodes
                && site.Node.Record.Policies.Values.Count(policy => policy.MayRead) == 2
                && cluster[1].Record.Policies.ContainsKey(site.Topic.Id)));
        cluster.RunFor(TimeSpan.FromSeconds(10));

        cluster[trial.Seed % HubNodes].Publish(fleet.Common.Id, null, "prices"u8.ToArray());
        trial.Figures["push_seconds_max"] = Await(cluster, 1, "a site waits for a round", () =>
            cluster.Nodes.All(node => node.Delivered(fleet.Common).Count == 1));

        MeasureIdleHub(cluster, trial);
        SellDuringOutage(cluster, fleet, down: trial.Seed / HubNodes % HubNodes);
        RemoveSite(cluster, fleet);
        Broken.Unless(
            fleet.Sites.All(site => site.Node.Topics.Count() == 2), "a site has a foreign topic");
    }

    private static Layout Enrol(Cluster cluster)
    {
        Did[] hubs = [cluster[0].Did, cluster[1].Did];
        foreach (var node in cluster.Nodes)
        {
            var options = node.Options with { JoinOffersFrom = hubs };
            node.Options = node.Number < HubNodes
                ? options with { Preset = GossipPreset.Hub, Members = hubs }
                : options with { Retention = new() { Keep = Keep }, Preset = GossipPreset.Site };
            node.Start();
        }

        var fleet = new Layout(CreateTopic(cluster, "fleet"), []);
        foreach (var node in cluster.Nodes.Skip(HubNodes))
        {
            var topic = CreateTopic(cluster, $"site/{node.Number}");
            cluster[0].Govern(topic, new PolicyCommand.Invite(node.Did, true, 0, ""));
            cluster[0].Govern(fleet.Common, new PolicyCommand.Invite(node.Did, false, 0, ""));
            fleet.Sites.Add((node, topic));
        }

        return fleet;
    }

    private static TopicRef CreateTopic(Cluster cluster, string label)
    {
        var owner = cluster[0];
        var (topic, first) = TopicCreation.Of(
            new(owner.Did, 1, owner.Options.Network, ""), new SimulatedKeys(0),
            cluster.Draw.Number(), new(label, new(), 0), cluster.Epoch);
        cluster.Watch.Committed(0, first);
        owner.Join(topic, first);
        owner.Govern(topic, new PolicyCommand.Invite(cluster[1].Did, true, 0, ""));
        owner.Govern(topic, new PolicyCommand.Appoint(cluster[1].Did, PolicyRole.Successor));
        return topic;
    }

    /// <summary>Counts a hub node's effects as its work, each by the number of its items.</summary>
    private static void MeasureIdleHub(Cluster cluster, Trial trial)
    {
        var work = 0L;
        var bytesBefore = cluster.Network.Bytes;
        cluster.Watch.Happened += Count;
        cluster.RunFor(IdleTime);
        cluster.Watch.Happened -= Count;
        var siteSeconds = (trial.Nodes - HubNodes) * IdleTime.TotalSeconds;
        trial.Figures["idle_work_mean"] = work / siteSeconds;
        trial.Figures["idle_bytes_mean"] = (cluster.Network.Bytes - bytesBefore) / siteSeconds;

        void Count(SimulatedNode node, Effect effect) => work += node.Number > 0 ? 0 : effect switch
        {
            Effect.Tell(Signal.SnapshotTaken taken) => taken.Topics.Length,
            Effect.Show(StatusView.Topic view) => view.Lags.Length,
            Effect.Show(StatusView.Peers peers) => peers.All.Length,
            _ => 1,
        };
    }

    private static void SellDuringOutage(Cluster cluster, Layout fleet, int down)
    {
        cluster[down].Crash();
        var offline = fleet.Sites.Select(site => site.Node.Number).Where(n => n % 2 == 0);
        var outage = cluster.Network.Close(
            offline.SelectMany(site => new[] { (site, 1 - down), (1 - down, site) }));
        for (var sale = 0; sale < SalesPerSite; sale++)
        {
            fleet.Sites.ForEach(site => site.Node.Publish(site.Topic.Id, null, "sale"u8.ToArray()));
            cluster.RunFor(2 * Keep);
        }

        cluster.Network.Lift(outage);
        Await(cluster, 60, "the running hub node lacks messages", () => HasAll(cluster[1 - down]));
        cluster[down].Start();
        Await(cluster, 60, "the restarted hub node lacks messages", () => HasAll(cluster[down]));
        Await(cluster, 120, "a site keeps what the hub has", () =>
            fleet.Sites.All(site => site.Node.Delivered(site.Topic).Count == 1));

        // A site also writes an empty entry, so that its last sale can be deleted.
        bool HasAll(SimulatedNode hub) => fleet.Sites.All(
            site => hub.Delivered(site.Topic).Sum(entry => entry.PayloadCount) == SalesPerSite);
    }

    private static void RemoveSite(Cluster cluster, Layout fleet)
    {
        var (node, topic) = fleet.Sites[^1];
        cluster[0].Govern(topic, new PolicyCommand.Revoke(node.Did));
        cluster[0].Govern(fleet.Common, new PolicyCommand.Revoke(node.Did));
        Await(cluster, 5, "a removed site is connected", () => cluster.Nodes.Take(HubNodes)
            .All(hub => hub.Record.Peers.Connected.All(peer => peer.Did != node.Did)));
    }

    /// <summary>
    /// Returns the seconds until a condition holds. It is too costly to check after every step.
    /// </summary>
    private static double Await(Cluster cluster, int seconds, string failure, Func<bool> holds)
    {
        var start = cluster.Time.Now;
        while (!holds())
        {
            Broken.Unless((cluster.Time.Now - start).TotalSeconds < seconds, failure);
            cluster.RunFor(TimeSpan.FromSeconds(seconds / 100.0));
        }

        return (cluster.Time.Now - start).TotalSeconds;
    }

    private sealed record Layout(TopicRef Common, List<(SimulatedNode Node, TopicRef Topic)> Sites);
}
