using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication.Mesh;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>On which links does a node push?</summary>
[Row("B11")]
public sealed class TopicMeshTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);
    private static readonly GossipMeshOptions Options = new();
    private readonly Outbox _outbox = new();
    private TimeSpan _now = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_small_cluster_is_one_mesh_without_a_word()
    {
        var mesh = With(inbound: Options.DegreeMax);

        Assert.Equal(Options.DegreeMax, mesh.Members.Count());
        Assert.True(mesh.IsWhole);
        Assert.Empty(Sent());
    }

    [Fact]
    public void Strangers_cannot_take_the_place_of_peers_that_were_dialled()
    {
        var mesh = With(inbound: 9, outbound: 4, inboundAfter: 40);

        Assert.InRange(mesh.Members.Count(), Options.Degree, Options.DegreeMax);
        Assert.True(mesh.Members.Count(link => link.IsOutbound) >= Options.OutboundMin);
    }

    [Fact]
    public void Half_of_a_mesh_is_near_and_half_is_random()
    {
        var random = new Random(3);
        var mesh = new TopicMesh(Topic, Options, () => (ulong)random.NextInt64());
        for (var i = 1; i <= 100; i++)
        {
            mesh.Add(new(new(i), Some.Author(i), Topic, true)
            {
                RoundTrip = TimeSpan.FromMilliseconds(1000 - i),
            });
        }

        mesh.Balance(Now, _outbox);
        var members = mesh.Members.Select(link => link.Link.Number).ToArray();

        Assert.Equal(Options.Degree, members.Length);
        Assert.Equal([97, 98, 99, 100], members[^4..]);
        Assert.True(members[0] < 50);
    }

    [Fact]
    public void A_mesh_of_silent_strangers_takes_in_who_brings_something()
    {
        var mesh = With(inbound: 40);
        foreach (var link in Outsiders(mesh).Take(Options.Degree).Select(mesh.Find))
        {
            link!.IsUseful = true;
            mesh.Welcome(link, Now, _outbox);
            mesh.Balance(Now, _outbox);
        }

        Assert.Equal(Options.Degree / 2, mesh.Members.Count(link => link.IsUseful));
    }

    [Fact]
    public void Dead_links_are_replaced_at_once()
    {
        var mesh = With(inbound: 40);
        Sent();
        foreach (var link in mesh.Members.Skip(Options.DegreeMin - 1).ToArray())
        {
            mesh.Remove(link.Link);
        }

        mesh.Balance(Now, _outbox);

        Assert.Equal(Options.Degree, mesh.Members.Count());
        Assert.Equal(
            Options.Degree - Options.DegreeMin + 1, Sent().OfType<GossipMessage.Graft>().Count());
    }

    [Fact]
    public void A_graft_is_refused_by_a_full_mesh_and_counted_in_its_backoff()
    {
        var mesh = With(inbound: 40);
        foreach (var link in Outsiders(mesh).Take(Options.DegreeMax))
        {
            mesh.Graft(link, Now, _outbox);
        }

        var late = Outsiders(mesh).First();
        Sent();
        mesh.Graft(late, Now, _outbox);
        Assert.Equal([new GossipMessage.Prune(Topic, Options.Backoff)], Sent());

        mesh.Remove(mesh.Members.First().Link);
        _now += Options.Backoff / 2;
        mesh.Graft(late, Now, _outbox);
        Assert.Single(_outbox.Drain().OfType<Effect.Refuse>(), r =>
            r.Code == RefusalCode.GraftTooSoon);

        _now += Options.Backoff;
        mesh.Graft(late, Now, _outbox);
        Assert.Equal([new GossipMessage.Graft(Topic)], Sent());
        Assert.Contains(mesh.Members, link => link.Link == late);
    }

    [Fact]
    public void Who_does_not_carry_the_topic_has_no_part_in_it()
    {
        var mesh = With(inbound: 1);
        mesh.Graft(new(99), Now, _outbox);
        mesh.Prune(new(99), Options.Backoff, Now);

        Assert.Equal(RefusalCode.MessageUnexpected,
            Assert.Single(_outbox.Drain().OfType<Effect.Refuse>()).Code);
        Assert.Single(mesh.Members);
    }

    [Fact]
    public void A_peer_that_refuses_is_asked_again_after_its_backoff()
    {
        var mesh = With(inbound: 3);
        mesh.Prune(new(1), Options.Backoff, Now);
        mesh.Balance(Now, _outbox);
        Assert.Equal(Options.Backoff, Assert.Single(_outbox.Drain().OfType<Effect.After>()).Delay);

        _now += Options.Backoff;
        mesh.Balance(Now, _outbox);
        Assert.Equal([new GossipMessage.Graft(Topic)], Sent());
    }

    [Theory]
    [InlineData(13)]
    [InlineData(14)]
    [InlineData(25)]
    [InlineData(60)]
    [Slow]
    public void All_nodes_keep_their_degree_and_both_ends_agree(int nodes)
    {
        var network = new MeshNetwork(nodes, Options);
        network.Connect();
        Check();
        network.Kill(nodes / 2);
        Check();

        void Check()
        {
            var alive = network.Alive.ToArray();
            var least = Math.Min(Options.DegreeMin, alive.Length - 1);
            Assert.All(alive, node => Assert.InRange(
                network.MembersOf(node).Count(), least, Options.DegreeMax));
            Assert.All(alive, node => Assert.All(
                network.MembersOf(node),
                other => Assert.Contains(node, network.MembersOf(other))));
        }
    }

    private ClockReading Now => new(_now, 1);

    private static Link[] Outsiders(TopicMesh mesh) =>
    [
        .. Enumerable.Range(1, 40).Select(i => new Link(i))
            .Where(link => mesh.Find(link) is { IsInMesh: false }),
    ];

    private TopicMesh With(int inbound, int outbound = 0, int inboundAfter = 0)
    {
        var random = new Random(3);
        var mesh = new TopicMesh(Topic, Options, () => (ulong)random.NextInt64());
        for (var i = 1; i <= inbound + outbound + inboundAfter; i++)
        {
            mesh.Add(new(new(i), Some.Author(i), Topic, true)
            {
                IsOutbound = i > inbound && i <= inbound + outbound,
            });
            mesh.Balance(Now, _outbox);
        }

        return mesh;
    }

    private GossipMessage[] Sent() => [.. _outbox.Drain().OfType<Effect.Tell>()
        .Select(tell => tell.Signal).OfType<Signal.Send>().Select(send => send.Message)];
}
