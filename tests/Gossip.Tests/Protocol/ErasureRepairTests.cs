using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Rounds compare and repair erasures, whatever retention has deleted.</summary>
[Row("G14")]
public sealed class ErasureRepairTests
{
    private const string Topic = "t";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly Cluster _cluster = Cluster.Started(new() { Nodes = 3, Seed = 1 });

    private SimulatedNode Author => _cluster[0];

    private SimulatedNode Relay => _cluster[1];

    private SimulatedNode Away => _cluster[2];

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    [Slow]
    public void A_node_that_was_away_gets_erasures_whose_carriers_are_deleted(int count)
    {
        var secrets = EraseWhileAway(count);

        Away.Start();
        _cluster.RunUntil(Patience, () => Away.Record.Subscribers.Count == 2);
        var call = Away.Sync(Author.Did);
        _cluster.RunUntil(Patience, () => Away.Record.Syncs.ContainsKey(call));

        Assert.True(Assert.Single(Away.Record.Syncs[call]).IsEqual);
        Assert.All(secrets, secret => Assert.True(Away.Find(secret.Id)!.IsErased));
        Convergence.Quieten(_cluster);
    }

    [Fact]
    [Row("G19")]
    public void Erasures_cross_a_link_of_32_kbits_once()
    {
        Relay.Crash();
        var secrets = EraseWhileAway(200);
        Away.Options = Away.Options with { Times = new() };
        Author.Options = Author.Options with { Times = new() };
        Author.Crash();
        _cluster.Faults = Faults.None with { BytesPerSecond = 4000 };
        var sent = 0;
        _cluster.Watch.Said += (_, _, said) =>
            sent += (said as GossipMessage.ErasureResponse)?.Tombstones.Length ?? 0;

        Author.Start();
        Away.Start();

        Assert.True(_cluster.RunUntil(5 * Patience, () => Away.Find(secrets[^1].Id)!.IsErased));
        Assert.Equal(200, sent);
    }

    [Fact]
    public void A_node_that_never_held_the_entry_passes_its_erasure_on()
    {
        Relay.Crash();
        var secret = EraseWhileAway(1)[0];
        Relay.Start();
        _cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.Null(Relay.Find(secret.Id));

        Author.Crash();
        Relay.Crash();
        Relay.Start();
        Away.Start();

        Assert.True(_cluster.RunUntil(Patience, () => Away.Find(secret.Id)!.IsErased));
    }

    [Fact]
    public async Task A_statement_of_an_earlier_release_gets_its_header_from_a_peer()
    {
        var (author, rig) = (new SimulatedKeys(2), new ReplicaRig());
        var secret = ReplicaRig.Write(author, 1, null, "secret");
        var (topic, log) = (secret.Header.Topic, secret.Header.Log);
        var erasure = new Erasure(
            secret.Dot, secret.Id, author.Self, author.Sign(Erasure.StatementOf(secret.Id)));
        var trimmed = new LogRecord { Log = log, Floor = 1024, Head = 1023, Delivered = 1023 };
        await rig.Store.CommitAsync(
            new() { Topic = topic, Number = 1, Logs = [trimmed], Erasures = [erasure] },
            1, default);

        rig.Restart();
        var asked = rig.Told.OfType<Signal.Send>().Select(send => send.Message)
            .OfType<GossipMessage.PullRequest>().Single();
        Assert.Equal(1, Assert.Single(Assert.Single(asked.Wants).Headers));
        rig.Say(
            new GossipMessage.PullResponse(topic, asked.Request, [], [secret.SignedHeader], []));

        var tombstones = await rig.Store.ReadTombstonesAsync(topic, log, new(1, 9), 9, 9, default);
        Assert.Equal(erasure, Erasure.Of(Assert.Single(tombstones)));
        Assert.NotEqual(UInt128.Zero, rig.Told.OfType<Signal.ErasuresChanged>().Last().Root);
    }

    [Theory]
    [InlineData("withheld")]
    [InlineData("forged")]
    public void Nodes_that_differ_in_an_erasure_are_not_reported_as_equal(string how)
    {
        Relay.Crash();
        var secret = EraseWhileAway(1)[0];
        Author.Lie = said => said is not GossipMessage.ErasureResponse page ? said
            : how == "withheld" ? null
            : page with { Tombstones = [.. page.Tombstones.Select(Forge)] };
        var equal = 0;
        _cluster.Watch.Happened += (_, effect) => equal +=
            effect is Effect.RaiseEvent(NodeEvent.Exchanged({ IsEqual: true })) ? 1 : 0;

        Away.Start();
        _cluster.RunFor(TimeSpan.FromSeconds(20));

        Assert.Equal(Author.RootOf(Topic), Away.RootOf(Topic));
        Assert.Equal((0, false), (equal, Away.Find(secret.Id)!.IsErased));
        Author.Lie = null;
        Assert.True(_cluster.RunUntil(Patience, () => equal > 0));
        Assert.True(Away.Find(secret.Id)!.IsErased);

        static Entry Forge(Entry tombstone) => tombstone with
        {
            PayloadList = (Erasure.Of(tombstone)! with { Signature = new byte[64] }).ToForm(),
        };
    }

    [Fact]
    public async Task Different_statements_about_one_entry_are_the_same_erasure()
    {
        var secret = Publish("secret");
        Author.Erase(secret);
        _cluster.RunUntil(Patience, () => Relay.Find(secret.Id) is { IsErased: true });
        _cluster.RunFor(TimeSpan.FromSeconds(5));
        Relay.Crash();
        var erasure = Erasure.Of(Relay.Find(secret.Id)!)!;
        var other = erasure with { Signature = SimulatedKeys.Respell(erasure.Signature.Span) };
        var topic = secret.Header.Topic;
        await Relay.Disk.Store.CommitAsync(
            new()
            {
                Topic = topic,
                Number = 1,
                Tombstones = [secret with { PayloadList = other.ToForm() }],
                ErasuresDropped = [erasure],
            },
            Relay.Disk.GenerationOf(topic), default);
        var (requests, equal) = (0, Relay.Record[Counter.RoundsEqual]);
        _cluster.Watch.Said += (_, _, said) =>
            requests += said is GossipMessage.ErasureRequest ? 1 : 0;

        Relay.Start();
        _cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.True(Relay.Record[Counter.RoundsEqual] > equal);
        Assert.Equal(0, requests);
    }

    /// <summary>Erases entries that a stopped node holds, and deletes the carriers.</summary>
    private Entry[] EraseWhileAway(int count)
    {
        Entry[] secrets = [.. Enumerable.Range(0, count).Select(i => Publish($"secret {i}"))];
        Assert.True(_cluster.RunUntil(Patience, () => Away.Delivered(Topic).Count == count));
        Away.Crash();
        Array.ForEach(secrets, secret => Author.Erase(secret));
        Entry last;
        do
        {
            last = Publish("filler");
        }
        while (Segment.NumberOf(last.Dot.Seq) == 0);

        _cluster.RunFor(TimeSpan.FromSeconds(1));
        foreach (var node in _cluster.Nodes.Where(node => node.IsUp))
        {
            node.Tell(new Signal.Trim(last.Header.Topic, [last.Dot]));
        }

        _cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal([last], Author.Delivered(Topic));
        return secrets;
    }

    private Entry Publish(string text) =>
        Author.Find(Author.PublishAndWait(Topic, Encoding.UTF8.GetBytes(text)).Entry)!;
}
