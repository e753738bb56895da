using System.Collections.Immutable;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Frame.Effects;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Replication.Mesh;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Host.Configuration;
using Gossip.Tests.Protocol;
using ActorRefs = Akka.Actor.ActorRefs;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Keys that a machine or an actor acts on, seen there without waiting.</summary>
internal static class MachineRows
{
    private static readonly TimeSpan Now = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    public static readonly KeyRow[] All =
    [
        new("bootstrap", "[\"127.0.0.2:1\", \"127.0.0.3:2\"]", "127.0.0.2:1 127.0.0.3:2", s =>
            string.Join(' ', Book(s).Ask(Now, new Signal.Started())
                .OfType<Effect.Dial>().Select(dial => dial.Address))),
        new("start-workers-paused", "on", "paused", s =>
            GroupPausing.StartsPaused(new(Bench.Topic, "g"), new(), s.Options) ? "paused" : "runs"),
        new("push", "off", "nothing", s => Ledger(s)
            .Ask(
                Now,
                [.. Known, new Signal.Advanced(Bench.Topic, Bench.Digest), new Signal.HeadsDue()])
            .OfType<Effect.Tell>().Any(tell => tell.Signal is Signal.Send(_, GossipMessage.Heads))
                ? "heads"
                : "nothing"),

        new("times.round-interval", "80 ms", "80 ms", s => Rounds(s)
            .Ask(Now, new Signal.RoundDue(1)).Timer<Signal.RoundDue>()),
        new("times.round-timeout", "77 ms", "77 ms", s => Rounds(s)
            .Ask(Now, Subscribed, new Signal.RoundDue(1)).Timer<Signal.RoundExpired>()),
        new("times.heads-interval", "77 ms", "77 ms", s => Ledger(s)
            .Ask(Now, [.. Known]).Timer<Signal.HeadsDue>()),
        new("times.push-delay", "77 ms", "77 ms", s => PushDelayOf(Replica(s))),
        new("times.partition-threshold", "77 ms", "77 ms", s => Rounds(s)
            .Ask(Now, Subscribed, new Signal.PeerDown(Bench.Link, "gone"))
            .Timer<Signal.PartitionTimeout>()),
        new("times.forget-ephemeral", "77 ms", "77 ms", s => Book(s)
            .Ask(
                Now,
                new Signal.PeerUp(
                    Bench.Link, new(Bench.Theirs.Self, 1, "", null) { HasNoDisk = true }),
                new Signal.PeerDown(Bench.Link, "gone"))
            .Timer<Signal.AbsenceCheckDue>()),
        new("times.pull-grace", "77 ms", "77 ms", s => Replica(s)
            .Ask(
                Now,
                Subscribed,
                new Signal.DigestsReceived(Bench.Link, Bench.Topic, null, [Bench.Digest]))
            .Timer<Signal.PullDue>()),
        new("times.pull-timeout", "77 ms", "77 ms", s => Replica(s)
            .Ask(
                Now,
                Subscribed,
                new Signal.DigestsReceived(
                    Bench.Link, Bench.Topic, new RoundId(1, true), [Bench.Digest]))
            .Timer<Signal.PullExpired>()),
        new("topic-scopes", "[\"news=cluster\"]", "Cluster", s => $"{Replica(s)
            .Ask(Now, new Signal.Started()).OfType<Effect.Tell>().Select(tell => tell.Signal)
            .OfType<Signal.TopicCarried>().Last().Scope}"),
        new("default-topic-scope", "cluster", "Cluster", s => $"{Replica(s)
            .Ask(Now, new Signal.Started()).OfType<Effect.Tell>().Select(tell => tell.Signal)
            .OfType<Signal.TopicCarried>().Last().Scope}"),
        new("anti-entropy.partners", "least-recent", "1 order", s =>
            $"{OrdersOfPartners(s)} order"),
        new("anti-entropy.fanout", "adaptive", "3 of 7", s =>
            $"{new PartnerRig(s.Options, 7).Run(Minute)[0].Length} of 7"),
        new("anti-entropy.method", "merkle", "merkle", s => MethodOf(s)),
        new("anti-entropy.topic-methods", "[\"news=bloom\"]", "bloom", s => MethodOf(s)),
        new("anti-entropy.merkle-depth", "8", "merkle-8", s => MerkleRound(s).Said
            .SelectMany(said => said.Message.Topics)
            .First(topic => topic.Reconciliation is not null).Reconciliation!.Method),
        new("anti-entropy.full-sync-percent", "1", "1000 digests", s =>
            $"{MerkleRound(s).Results[0].Topics.Single().Received} digests"),
        new("times.handshake-timeout", "77 ms", "77 ms", s => FirstAt<GossipMessage.Goodbye>(
            Greeting(s))),
        new("times.ping-interval", "77 ms", "77 ms", s => FirstAt<GossipMessage.Ping>(
            Established(s))),
        new("times.idle-timeout", "7 s", "7 s", s => FirstAt<GossipMessage.Goodbye>(
            Established(s))),
        // In the middle of its jitter a wait is three quarters of its length.
        new("times.redial-min", "100 ms", "75 ms", s => Redials(s, 1)),
        new("times.redial-max", "40 s", "30 s", s => Redials(s, 30)),

        new("sizes.topics-per-peer-max", "2", "3 refused", s =>
        {
            var session = Established(s);
            return $"{Enumerable.Range(1, 5).Sum(i => session.Ask(Now, Bench.Frame(
                    new GossipMessage.Subscribe(new(new Hash(0, 0, 0, (ulong)i)))))
                .OfType<Effect.RecordLimitReached>().Count())} refused";
        }),
        new("sizes.credit-bytes", "2 MiB", "2 MiB", s =>
            Units.Show(new Association(
                Bench.Connections(s), 1, null!, Bench.Connections(s).Self, false)
            {
                Allowance = null!,
                IsAccepted = false,
            }.Window.Left)),
        // One more goes out at once: every peer takes so much.
        new("sizes.send-queue-bytes-max", "2 MiB", "3 frames", s => Fill(s, SendPriority.Relayed)),
        new("sizes.send-burst-bytes-max", "2 MiB", "7 frames", s => Fill(s, SendPriority.Own)),
        new("sizes.mailbox-max", "77", "77 signals", s =>
            $"{NodeSystem.ConfigOf(s.Options, "").GetInt(SignalMailbox.Path + ".signals-max")} "
            + "signals"),
        new("cluster", "false", "remote", s =>
            NodeSystem.ConfigOf(s.Options, "").GetString("akka.actor.provider")),
    ];

    private static Signal.Subscribed Subscribed =>
        new(Bench.Link, Bench.Theirs.Self, Bench.Topic, true);

    private static Signal[] Known => [new Signal.TopicCarried(Bench.Topic, Bench.Name), Subscribed];

    /// <summary>How many messages of a MiB a link takes for a peer that grants nothing.</summary>
    private static string Fill(Settings s, SendPriority priority)
    {
        var link = new PeerLink(
            Bench.Link, Bench.Theirs.Self, "", ActorRefs.Nobody, s.Options.Sizes);
        var message = new SessionMessage("Heads", new byte[1024 * 1024]);
        var taken = Enumerable.Range(0, 99).Count(_ => link.Send(message, priority, default));
        return $"{taken} frames";
    }

    private static PeerBook Book(Settings s) => new(Bench.Self, s.Options, new Bench.Middle(), []);

    private static AntiEntropyMachine Rounds(Settings s) => new(s.Options, new Bench.Middle());

    /// <summary>In how many orders a node compares with seven peers, again and again.</summary>
    private static int OrdersOfPartners(Settings s) =>
        new PartnerRig(s.Options, 7).Run(Minute).SelectMany(interval => interval)
            .Chunk(7).SkipLast(1)
            .Select(cycle => string.Join(' ', cycle))
            .Distinct().Count();

    /// <summary>By which method a node begins to compare a topic whose roots differ.</summary>
    private static string MethodOf(Settings s)
    {
        var rounds = Rounds(s);
        var round = rounds.Ask(Now, Subscribed, new Signal.FreshRoundsDue())
            .OfType<Effect.Tell>().Select(tell => tell.Signal).OfType<Signal.TakeSnapshot>()
            .Single().Round;
        var digests = new GossipMessage.AntiEntropy(
            round.Number, false, RoundStep.Digests, default,
            [TopicDigest.OfRoot(Bench.Topic, new Hash(1, 2, 3, 4))]);
        return rounds
            .Ask(
                Now,
                new Signal.SnapshotTaken(Bench.Link, round, [Snapshot]),
                new Signal.Received(Bench.Link, Bench.Theirs.Self, digests, 0))
            .OfType<Effect.Tell>().Select(tell => tell.Signal).OfType<Signal.Send>()
            .Select(sent => sent.Message).OfType<GossipMessage.AntiEntropy>()
            .SelectMany(message => message.Topics)
            .Select(topic => topic.Reconciliation?.Method ?? "clock")
            .Last();
    }

    /// <summary>A round with the method merkle in which 4% of the logs differ.</summary>
    private static RoundRig MerkleRound(Settings s)
    {
        var rig = new RoundRig(s.Options.AntiEntropy, s.Options.AntiEntropy);
        rig.Share(Bench.Name, RoundRig.Logs(0, 960), RoundRig.Logs(0, 1000));
        rig.Round("merkle");
        return rig;
    }

    private static TopicSnapshot Snapshot => new(
        Bench.Topic, Bench.Name, default, ImmutableSortedDictionary<LogId, LogDigest>.Empty,
        IsShared: true);

    private static VersionVectors Ledger(Settings s) => new(Bench.Self, s.Options);

    private static TopicReplica Replica(Settings s) => new(
        new() { Topic = Bench.Topic, Name = Bench.Name }, Bench.Self, Bench.Own, s.Options,
        () => 7);

    private static string PushDelayOf(TopicReplica replica)
    {
        replica.Ask(Now, new Signal.Started());
        return Enumerable.Range(1, PushPacing.Burst + 1)
            .SelectMany(n => replica.Ask(
                Now + TimeSpan.FromTicks(n),
                new Signal.Publish(Bench.Topic, new(n), [new(new byte[1])]),
                new Signal.Stored(Bench.Topic, n)))
            .Timer<Signal.PushDue>();
    }

    public static PeerSession Greeting(Settings s)
    {
        var session = new PeerSession(
            Bench.Link, Bench.Theirs.Self, null, new Nonce(1), Bench.Self, s.Options);
        session.Ask(TimeSpan.Zero, new Signal.Started());
        return session;
    }

    private static PeerSession Established(Settings s)
    {
        var session = Greeting(s);
        session.Ask(TimeSpan.Zero, Bench.Frame(Bench.Hello()));
        return session;
    }

    /// <summary>After how much silence a session first says such a thing.</summary>
    private static string FirstAt<T>(PeerSession session)
        where T : GossipMessage =>
        Enumerable.Range(1, 20_000).Select(at => TimeSpan.FromMilliseconds(at))
            .Where(at => session.Ask(at, new Signal.LivenessDue(Bench.Link))
                .Messages().OfType<T>().Any())
            .Select(Units.Show)
            .FirstOrDefault("never");

    /// <summary>How long a node waits after so many failures to reach a peer.</summary>
    private static string Redials(Settings s, int failures)
    {
        var options = s.Options with { Bootstrap = ["a.example:1"] };
        var book = new PeerBook(Bench.Self, options, new Bench.Middle(), []);
        book.Ask(Now, new Signal.Started());
        var wait = "";
        for (var i = 1; i <= failures; i++)
        {
            wait = book.Ask(Now, new Signal.DialFailed("a.example:1", GoodbyeCode.None, "gone"))
                .Timer<Signal.RedialDue>();
            book.Ask(Now, new Signal.RedialDue("a.example:1", i));
        }

        return wait;
    }
}
