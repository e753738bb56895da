using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Diagnosis;

/// <summary>Whom to ask why a node lacks an entry.</summary>
internal sealed record Question(GossipNode At, string Entry, Did To, TopicName? Topic = null);

/// <summary>Brings about each cause in a network, and says what to ask there.</summary>
internal sealed class InjectedCauses(BrokenNetwork network)
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private static readonly Did Stranger = Some.Author(77);

    private GossipNode Author => network.Author;

    private string First => $"{network.First.Entry}";

    /// <summary>By the code of the cause.</summary>
    public IEnumerable<(string Code, Func<Task<Question>> InjectAsync)> All =>
    [
        ("Q2", () => Ask(First, network.Reader.Did)),
        ("Q1", async () => (await Ask(new string('0', 64), network.Reader.Did))
            with { Topic = Cluster.Topic }),
        ("Q3", async () => (await PublishAsync("here")) with { Topic = Cluster.Topic }),
        ("Q7", () => ReportAsync(EntryState.Missing)),
        ("A4", ForkAsync),
        ("A6", EndAsync),
        ("H1", () => Ask((network.First.Dot with { Seq = 1000 }).Name, network.Reader.Did)),
        ("H2", ForgetEverywhereAsync),
        ("H3", FailHereAsync),
        ("P1", () => Ask(First, network.Gone)),
        ("P2", () => Ask(First, Stranger)),
        ("P12", () => Ask(First, network.Blocked)),
        ("P5", () => MisconfigureAsync("P5", (o, _) => o with { Network = "other" })),
        ("P6", () => MisconfigureAsync(
            "P6", (o, secret) => o with { MemberSecretFile = secret, MembersOnly = true })),
        ("P11", StallAsync),
        ("P14", BlockThereAsync),
        ("P15", OutdatedAsync),
        ("P13", async () => (await PublishAsync($"{BrokenNetwork.Regional}"))
            with { To = network.Outsider.Did }),
        ("S1", async () => (await PublishAsync("local")) with { To = network.Outsider.Did }),
        ("S5", () => OwnAsync("plans", new())),
        ("S6", () => OwnAsync("circle", new() { Kind = TopicKind.TrustGated, MinTrust = 0.35 })),
        ("S8", JoinUninvitedAsync),
        ("S10", () => ReportAsync(EntryState.NotAdmitted)),
        ("V1", () => PushAsync(forge => forge.First() with
        {
            PayloadList = EntryFormat.EncodePayloads([new("other"u8.ToArray())]),
        })),
        ("V2", () => PushAsync(forge => Forge.Resign(forge.First(), new byte[64]))),
        ("V6", () => PushAsync(forge => forge.Write(
            1, EntryId.None, "none", header => header with { PayloadCount = 0 }))),
        ("W1", () => FailAsync("full", new StoreException(StoreFault.Full, "No room is left."))),
        ("W2", () => FailAsync("worn", new StoreException(StoreFault.Io, "The disk fails."))),
        ("K2", () => FailAsync("odd", new InvalidOperationException("a bug"))),
        ("W4", ForgetAsync),
        ("W5", () => ReportAsync(EntryState.Lost)),
        ("N1", ParkAsync),
        ("N2", WaitAsync),
        ("K5", () => MeetAsync(isBasic: true, _ => null)),
        ("K7", () => MeetAsync(isBasic: false, _ => null)),
    ];

    private Task<Question> Ask(string entry, Did to) =>
        Task.FromResult(new Question(Author, entry, to));

    private async Task<Question> PublishAsync(string topic)
    {
        await Author.JoinAsync(new TopicName(topic), Go);
        var receipt = await Author.PublishAsync(new(topic), "text"u8.ToArray(), Go);
        return new(Author, $"{receipt.Entry}", Author.Did);
    }

    /// <summary>Asks a node that cannot connect to the author why it lacks an entry.</summary>
    private async Task<Question> MisconfigureAsync(
        string name, Func<GossipOptions, string, GossipOptions> change)
    {
        var node = await network.JoinAsync(name, change);
        return new(node, First, node.Did, Cluster.Topic);
    }

    private async Task<Question> BlockThereAsync()
    {
        var node = await network.JoinAsync("blocking", (o, _) => o with { Topics = [] });
        await node.BlockAsync(Author.Did, "by mistake", Go);
        Author.Discover(node.Address!);
        return new(Author, First, node.Did);
    }

    private async Task<Question> OutdatedAsync()
    {
        await using var peer = await HostilePeer.ConnectAsync(Author);
        peer.Listen();
        await peer.SayAsync(peer.Hello() with { IsOutdated = true });
        await peer.EndAsync();
        return new(Author, First, peer.Keys.Self);
    }

    /// <summary>A peer whose connections work for the hellos, and then transfer nothing.</summary>
    private async Task<Question> StallAsync()
    {
        var node = await network.JoinAsync("stalling", (o, _) => o with
        {
            Bootstrap = [],
            Times = o.Times with
            {
                PingInterval = TimeSpan.FromMilliseconds(100),
                IdleTimeout = TimeSpan.FromMilliseconds(400),
            },
        });
        var entry = await node.PublishAsync(Cluster.Topic, "large"u8.ToArray(), Go);
        var keys = P256Signer.Generate();
        await Cluster.UntilAsync(
            async () =>
            {
                await FallSilentAsync(node, keys);
                return !node.Status().PeerWarnings.IsEmpty;
            },
            () => "The stalls were not noticed.");
        return new(node, $"{entry.Entry}", keys.Self);
    }

    /// <summary>
    /// Says hello, and waits for the end. On a busy machine the node's short idle timeout can end
    /// the connection at any step, and without a goodbye.
    /// </summary>
    private static async Task FallSilentAsync(GossipNode node, P256Signer keys)
    {
        try
        {
            await using var peer = await HostilePeer.ConnectAsync(node, keys);
            peer.Listen();
            await peer.SayAsync(peer.Hello());
            await peer.EndAsync();
        }
        catch (TransportException)
        {
            // The connection ended before the hello, so the node has seen no stall.
        }
    }

    private async Task<Question> OwnAsync(string label, PolicyTerms terms)
    {
        var topic = await Author.Policies.CreateAsync(label, terms, Go);
        var receipt = await Author.PublishAsync(topic.Name, "secret"u8.ToArray(), Go);
        return new(Author, $"{receipt.Entry}", network.Outsider.Did);
    }

    private async Task<Question> JoinUninvitedAsync()
    {
        var topic = await network.Outsider.Policies.CreateAsync("foreign", new(), Go);
        var receipt = await network.Outsider.PublishAsync(topic.Name, "secret"u8.ToArray(), Go);
        await Author.JoinAsync(topic, Go);
        return new(Author, $"{receipt.Entry}", network.Relay.Did, topic.Name);
    }

    private async Task<Question> EndAsync()
    {
        var written = await PublishAsync("ended");
        await Author.EndLogAsync(new("ended"), Go);
        var log = (await Author.FindAsync(IdOf(written.Entry), Go))!.Header.Log;
        return written with { Entry = new Dot(log, 5).Name };
    }

    private async Task<Question> ForkAsync()
    {
        var peer = await network.MeetAsync();
        var fork = new Forge(peer.Keys);
        var chain = fork.Chain(2);
        await peer.PushAsync(chain);
        await peer.PushAsync(fork.Next(chain[0], "another history"));
        return new(Author, chain[1].Dot.Name, network.Reader.Did, Cluster.Topic);
    }

    private async Task<Question> WaitAsync()
    {
        var peer = await network.MeetAsync();
        var absent = new CausalDependency(new Forge(peer.Keys, 2).Log, 1, 7);
        var waiting = new Forge(peer.Keys)
            .Write(1, EntryId.None, "waits", header => header with { Clock = [absent] });
        await peer.PushAsync(waiting);
        return new(Author, $"{waiting.Id}", network.Reader.Did, Cluster.Topic);
    }

    /// <summary>An author sends what nobody may accept.</summary>
    private async Task<Question> PushAsync(Func<Forge, Entry> write)
    {
        var peer = await network.MeetAsync();
        var entry = write(new(peer.Keys));
        await peer.PushAsync(entry);
        return new(Author, $"{entry.Id}", Author.Did, Cluster.Topic);
    }

    private async Task<Question> ParkAsync()
    {
        var asked = await PublishAsync("fragile");
        await Author.AttachAsync(new("fragile"), "clumsy", () => new Clumsy(), Go);
        return asked;
    }

    /// <summary>The faulty node can write nothing to this topic.</summary>
    private async Task<Question> FailAsync(string topic, Exception fault)
    {
        network.Faults[TopicId.OfPublic(new(topic))] = fault;
        await network.Faulty.JoinAsync(new TopicName(topic), Go);
        return (await PublishAsync(topic)) with { To = network.Faulty.Did };
    }

    private async Task<Question> FailHereAsync()
    {
        var topic = new TopicName("alone");
        network.Faults[TopicId.OfPublic(topic)] = new StoreException(StoreFault.Io, "It fails.");
        await network.Faulty.JoinAsync(topic, Go);
        await Assert.ThrowsAsync<GossipException>(
            () => network.Faulty.PublishAsync(topic, "lost"u8.ToArray(), Go));
        var lost = new Dot(new(network.Faulty.Did, 1, InvitationId.None), 1);
        return new(network.Faulty, lost.Name, network.Outsider.Did, topic);
    }

    /// <summary>The faulty node has deleted the first entry of a log, which the author has.
    /// </summary>
    private async Task<Question> ForgetAsync()
    {
        var first = await PublishAsync("old");
        var second = await PublishAsync("old");
        await ForgetFirstAsync("old", (await Author.FindAsync(IdOf(second.Entry), Go))!);
        return first with { To = network.Faulty.Did };
    }

    /// <summary>It has deleted one that nobody else had.</summary>
    private async Task<Question> ForgetEverywhereAsync()
    {
        using var keys = P256Signer.Generate();
        var topic = TopicId.OfPublic(new("gone"));
        var second = new Forge(keys).Write(
            2, Some.Id(1), "second", header => header with { Topic = topic });
        await ForgetFirstAsync("gone", second);
        return new(
            network.Faulty, new Dot(second.Header.Log, 1).Name, network.Outsider.Did, new("gone"));
    }

    private async Task ForgetFirstAsync(string topic, Entry second)
    {
        var name = new TopicName(topic);
        await network.Store.JoinAsync(name, null, Go);
        await network.Store.CommitAsync(
            new()
            {
                Topic = TopicId.OfPublic(name),
                Number = 0,
                Entries = [second],
                Placements = [new(second.Dot, 1)],
                Logs =
                [
                    new()
                    {
                        Log = second.Header.Log,
                        Floor = 2,
                        FloorMax = 2,
                        Head = 2,
                        HeadId = second.Id,
                        Delivered = 2,
                        DeliveredId = second.Id,
                    },
                ],
            },
            generation: 0,
            Go);
        await network.Faulty.JoinAsync(name, Go);
    }

    /// <summary>A node that answers as one does with which this has happened.</summary>
    private Task<Question> ReportAsync(EntryState state) => MeetAsync(
        isBasic: false,
        message => message is GossipMessage.EntryQuery query
            ? new GossipMessage.EntryReport(
                query.Topic, query.Request, new(state) { Id = query.Id, Dot = query.Dot })
            : null);

    private async Task<Question> MeetAsync(
        bool isBasic, Func<GossipMessage, GossipMessage?> answer)
    {
        var peer = await network.MeetAsync(isBasic);
        peer.Answer = answer;
        return new(Author, First, peer.Keys.Self);
    }

    private static EntryId IdOf(string text) =>
        EntryId.TryParse(text, out var id) ? id : throw new FormatException(text);

    private sealed class Clumsy : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
            throw new InvalidOperationException("on purpose");
    }
}
