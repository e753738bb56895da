using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Replication;
using Gossip.Host.Configuration;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Keys that bound the mesh of a topic, seen in what its replica says to peers.</summary>
internal static class MeshRows
{
    public static readonly KeyRow[] All =
    [
        new("mesh.degree", "7", "6 pruned", s => $"{Pruned(Peers(s, 13))} pruned"),
        new("mesh.degree-max", "9", "2 pruned", s => $"{Pruned(Peers(s, 10))} pruned"),
        new("mesh.degree-min", "3", "0 grafted", s => Peers(
                s, 20, [.. Enumerable.Range(1, 5).Select(link => Says(
                    link, new GossipMessage.Prune(Bench.Topic, TimeSpan.Zero)))])
            .Count(sent => sent.Message is GossipMessage.Graft) + " grafted"),
        new("mesh.outbound-min", "5", "0 dialled ones pruned", s =>
            Pruned(Peers(s, 13).Where(sent => IsDialled(sent.Link.Number)))
                + " dialled ones pruned"),
        new("mesh.first-links", "2", "2 pushed", s => Peers(
                s, 8, new Signal.Started(),
                Says(1, new GossipMessage.Announcement(Bench.Topic, [Written()], [])))
            .Count(sent => sent.Message is GossipMessage.Announcement) + " pushed"),
        new("mesh.sources", "2", "1 choked", s => Peers(
                s, 3, Enumerable.Repeat(Written(), 3).Select((entry, i) => Says(
                    i + 1, new GossipMessage.Announcement(Bench.Topic, [entry], []))).ToArray())
            .Count(sent => sent.Message is GossipMessage.Choke) + " choked"),
        new("mesh.heads-per-second", "10", "42 heads", HeadsOfABusySecond),
        new("mesh.heads-burst", "5", "7 heads", HeadsOfABusySecond),
        new("mesh.backoff", "7 s", "7 s", s => Units.Show(Peers(
                s, 17, Says(6, new GossipMessage.Graft(Bench.Topic)))
            .Select(sent => sent.Message).OfType<GossipMessage.Prune>().Last().Backoff)),
    ];

    private static string HeadsOfABusySecond(Settings s)
    {
        var versions = new VersionVectors(new(Bench.Own.Self, 1, "test", ""), s.Options);
        versions.Ask(
            default, new Signal.TopicCarried(Bench.Topic, Bench.Name),
            new Signal.Subscribed(Bench.Link, P256Signer.Generate().Self, Bench.Topic, true)
            {
                IsOutbound = true,
            });
        return Enumerable.Range(0, 51)
            .SelectMany(tick => versions.Ask(
                TimeSpan.FromMilliseconds(20 * tick),
                new Signal.Advanced(Bench.Topic, Bench.Digest), new Signal.HeadsDue()))
            .Count(effect => effect is Effect.Tell(Signal.Send)) + " heads";
    }

    private static bool IsDialled(long link) => link is >= 9 and <= 13;

    private static int Pruned(IEnumerable<Signal.Send> sent) =>
        sent.Count(s => s.Message is GossipMessage.Prune);

    private static Signal.Received Says(int link, GossipMessage message) =>
        new(new(link), Bench.Theirs.Self, message, 0);

    /// <summary>An entry of somebody else.</summary>
    private static Entry Written() => ReplicaOf(P256Signer.Generate(), new() { Network = "test" })
        .Ask(
            TimeSpan.FromSeconds(1), new Signal.Started(),
            new Signal.Publish(Bench.Topic, new(1), [new(new byte[1])]))
        .OfType<Effect.Persist>().Single().Commit.Entries.Single();

    private static TopicReplica ReplicaOf(P256Signer keys, GossipOptions options) => new(
        new() { Topic = Bench.Topic, Name = Bench.Name }, new(keys.Self, 1, "test", ""), keys,
        options, () => 7);

    /// <summary>What is sent when so many peers come, and then these signals.</summary>
    private static IEnumerable<Signal.Send> Peers(
        Settings s, int count, params Signal[] then)
    {
        var peers = Enumerable.Range(1, count).Select(link => new Signal.Subscribed(
            new(link), Bench.Theirs.Self, Bench.Topic, true)
        {
            IsOutbound = IsDialled(link),
        });
        return ReplicaOf(Bench.Own, s.Options).Ask(TimeSpan.FromSeconds(1), [.. peers, .. then])
            .OfType<Effect.Tell>().Select(tell => tell.Signal).OfType<Signal.Send>();
    }
}
