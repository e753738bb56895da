using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Transport;
using Gossip.Actors.Wire;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Checks how a node treats the frames that were recorded from release 228347b.</summary>
[Slow]
public sealed class VersionRefusalTests
{
    [Theory]
    [InlineData(RecordedPeer.Hello, true)]
    [InlineData(RecordedPeer.Hello, false)]
    [InlineData(RecordedPeer.Banned, true)]
    [InlineData(RecordedPeer.Banned, false)]
    public async Task The_first_release_is_greeted_once_and_causes_one_warning(
        string recording, bool nodeDials)
    {
        using var log = new CapturedLog();
        using var peer = new RecordedPeer();
        await using var listener = await peer.Transport.ListenAsync("127.0.0.1:0", default);
        await using var cluster = new Cluster(onDisk: true) { Logs = log };
        var node = await StartAsync(cluster);
        if (nodeDials)
        {
            node.Discover(listener.Address);
        }

        var answers = new List<GoodbyeCode?>();
        for (var count = 1; count <= 3; count++)
        {
            var connection = nodeDials
                ? await listener.AcceptAsync(default).WaitAsync(GossipProcess.Deadline)
                : await peer.Transport.DialAsync(node.Address!, default);
            answers.Add(GoodbyeIn(await RecordedPeer.ReplayAsync(connection, recording)));
            await UntilRefusedAsync(node, count);
        }

        Assert.Equal([null, GoodbyeCode.WrongVersion, GoodbyeCode.WrongVersion], answers);
        Assert.Matches(
            $@"^Warning: Peer {peer.Did} at 127\.0\.0\.1:\d+ .*228347b.* Upgrade that node\.$",
            Assert.Single(log.LinesWith("Warning: ")));
        Assert.Equal(nodeDials ? 1 : 0, log.LinesWith("Cannot connect").Length);
        Assert.All(node.Peers(), listed => Assert.Equal(PeerReputation.Unknown, listed.Reputation));
        Assert.Equal(0, node.Status().Counters["peers-quarantined"]);
    }

    [Fact]
    public async Task A_refused_peer_is_greeted_again_after_its_upgrade()
    {
        using var keys = P256Signer.Generate();
        var transport = new TcpTransport(keys, RigDefaults.Times, new(), TimeProvider.System);
        await using var cluster = new Cluster(onDisk: false);
        var node = await StartAsync(cluster);
        await RecordedPeer.ReplayAsync(
            await transport.DialAsync(node.Address!, default), RecordedPeer.Hello);
        await UntilRefusedAsync(node, 1);

        await using (var upgraded = await transport.DialAsync(node.Address!, default))
        {
            var greeting = await Greeting.ExchangeAsync(
                upgraded, new(keys.Self, "", 1), new([], null, false), default);
            Assert.Equal(node.Address, RemoteAddress.ListenAddressOf(greeting.Address));

            // The node reads this frame, and disconnects, only after it has finished greeting.
            await upgraded.SendAsync([new byte[] { 0xff }], default);
            Assert.Null(await upgraded.ReceiveAsync(default));
        }

        // From now on the node greets without waiting for the peer.
        await using var next = await transport.DialAsync(node.Address!, default);
        Assert.NotNull(await next.ReceiveAsync(default));
    }

    [Fact]
    public void Warnings_beyond_the_rate_limit_are_postponed()
    {
        var time = new ManualTime();
        var peers = new FirstReleasePeers(new(time));
        var keys = NewKeys(FirstReleasePeers.WarningsPerMinuteMax + 1);

        Assert.Equal(keys[..^1], keys.Where(peers.Add).ToArray());
        time.Seconds += 60;
        Assert.Equal(keys[^1..], keys.Where(peers.Add).ToArray());
    }

    [Fact]
    public void The_oldest_peer_is_forgotten_when_the_list_is_full()
    {
        var peers = new FirstReleasePeers(new(new ManualTime()));
        var keys = NewKeys(FirstReleasePeers.PeersMax + 1);

        Array.ForEach(keys, key => peers.Add(key));

        Assert.Equal(keys[1..], keys.Where(peers.Contains));
    }

    private static Task<GossipNode> StartAsync(Cluster cluster) =>
        cluster.StartAsync("node", options => options with { Times = RigDefaults.Times });

    private static Task UntilRefusedAsync(GossipNode node, int count) => Cluster.UntilAsync(
        () => Task.FromResult(node.Status().Counters["refused.version-wrong"] >= count),
        () => $"fewer than {count} refusals of the version");

    /// <summary>Returns the code of a goodbye, or null for any other frame.</summary>
    private static GoodbyeCode? GoodbyeIn(ReadOnlyMemory<byte>? frame) =>
        MessageCodec.Decode(frame!.Value, null, new GossipLimitOptions())
            is DecodeResult.Read { Message: GossipMessage.Goodbye goodbye }
            ? goodbye.Code
            : null;

    private static Did[] NewKeys(int count) => [.. Enumerable.Range(0, count).Select(_ =>
    {
        using var keys = P256Signer.Generate();
        return keys.Self;
    })];

    private sealed class ManualTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }
}
