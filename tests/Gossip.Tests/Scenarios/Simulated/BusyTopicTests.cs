using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication.Mesh;
using Gossip.Simulation;

namespace Gossip.Tests.Scenarios;

/// <summary>Topics that are busy enough for <see cref="PushPacing"/> to delay pushes.</summary>
public sealed class BusyTopicTests
{
    private const int Publishes = 200;

    [Fact]
    public void Receivers_share_commits_and_store_every_entry_within_milliseconds()
    {
        var cluster = Connected(seed: 1);
        var commits = 0;
        cluster.Watch.Happened += (node, effect) =>
            commits += node.Number == 1 && effect is Effect.Persist ? 1 : 0;

        PublishBusily(cluster, _ => 0);
        cluster.RunFor(TimeSpan.FromMilliseconds(15));

        var entries = cluster[0].Delivered("t").Count;
        Assert.All(cluster.Nodes, node => Assert.Equal(entries, node.Delivered("t").Count));
        Assert.InRange(commits, 1, entries / 2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Nodes_converge_although_they_crash_while_a_push_waits(int seed)
    {
        var cluster = Connected(seed);
        var waits = 0;
        cluster.Watch.Happened += (node, effect) =>
        {
            if (effect is Effect.After { Signal: Signal.PushDue } timer && ++waits % 10 == 0)
            {
                cluster.Time.In(
                    timer.Delay / 2, () => cluster.Crash(node, TimeSpan.FromSeconds(0.1)));
            }
        };

        PublishBusily(cluster, i => i % 4 == 0 ? 1 : 0);

        Assert.InRange(waits, 10, int.MaxValue);
        Convergence.Reach(cluster, TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void A_node_that_shuts_down_pushes_the_entries_that_wait()
    {
        var cluster = Connected(seed: 1);
        PublishBusily(cluster, _ => 0);
        cluster.RunFor(TimeSpan.FromMilliseconds(1));
        var entries = cluster[0].Delivered("t").Count;

        cluster[0].Stop();
        cluster.RunFor(TimeSpan.FromMilliseconds(15));

        Assert.Equal(entries, cluster[1].Delivered("t").Count);
    }

    private static void PublishBusily(Cluster cluster, Func<int, int> authorOf)
    {
        for (var i = 0; i < Publishes; i++)
        {
            if (cluster[authorOf(i)] is { IsWhole: true } author)
            {
                author.Publish("t", [(byte)i]);
            }

            cluster.RunFor(TimeSpan.FromMilliseconds(0.7));
        }
    }

    private static Cluster Connected(int seed)
    {
        var cluster = Cluster.Started(new()
        {
            Nodes = 3,
            Seed = seed,
            Faults = Faults.None with { CommitMean = TimeSpan.FromMilliseconds(0.4) },
            DelayOf = (_, _) => TimeSpan.FromMilliseconds(1),
        });
        cluster.RunFor(TimeSpan.FromSeconds(3));
        return cluster;
    }
}
