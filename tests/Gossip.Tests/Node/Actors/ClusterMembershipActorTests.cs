using Akka.Actor;
using Akka.Cluster;
using Gossip.Actors;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>One member; <c>ClusterMembershipTests</c> has clusters of several nodes.</summary>
[Row("G9")]
public sealed class ClusterMembershipActorTests() : ActorTestKit(
    new GossipOptions { DataDirectory = Directory.CreateTempSubdirectory("gossip-").FullName },
    """
    akka.actor.provider = cluster
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    akka.cluster.run-coordinated-shutdown-when-down = off
    """)
{
    private const string Former = "former:1";

    [Fact]
    public void It_has_the_remembered_members_dialled_and_forgets_one_that_is_removed()
    {
        var book = ProbeAs(new MachineId.PeerBook());
        new KnownMembers(Node.Options.DataDirectory).Add(Former);

        var membership = Start();
        Assert.Equal(Former, book.ExpectMsg<Signal.Discovered>().Address);
        membership.Tell(new ClusterMembership.Remove(Former));

        AwaitAssert(() => Assert.Empty(new KnownMembers(Node.Options.DataDirectory).Addresses));
    }

    [Fact]
    public void Its_timer_founds_a_cluster_which_it_leaves_when_told_that_it_was_removed()
    {
        var cluster = Akka.Cluster.Cluster.Get(Sys);
        var events = CreateTestProbe();
        cluster.Subscribe(events, typeof(ClusterEvent.IMemberEvent));

        var membership = Start();

        Assert.Equal(cluster.SelfAddress, Next<ClusterEvent.MemberUp>(events).Member.Address);
        AwaitAssert(() => Assert.Equal("up", Outputs.Status.Latest<StatusView.Cluster>()?.Own));
        membership.Tell(cluster.SelfUniqueAddress.Uid);
        Assert.Equal(cluster.SelfAddress, Next<ClusterEvent.MemberDowned>(events).Member.Address);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(Node.Options.DataDirectory!, recursive: true);
    }

    private IActorRef Start() => Sys.ActorOf(ActorProps.Of<ClusterMembership>(() => new(
        Node,
        new(
            Node, Storage, Outputs.Calls, Outputs.Facts, Outputs.PeerHistory, Outputs.Status,
            Router, Parts.Topics, Parts.Dialer, _ => { }),
        Outputs.Show,
        Parts.Dialer)));
}
