using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

/// <summary>Nodes on disk that are restored, replaced or new.</summary>
[Row("G36")]
[Slow]
public sealed class ReplacedNodeTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly string _seed = Ports.FindAddress();

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_restored_node_resumes_no_session_until_it_has_met_its_peer()
    {
        await using (var seed = await StartAsync("seed"))
        {
            await using (var member = await StartAsync("member"))
            {
                await Brokers.UntilAsync(() => member.Listener.Parts.Roster.Serving is [_]);
            }

            using var client = await ConnectAsync(seed, "s");
            await client.SubscribeAsync("a");
        }

        Copy("member", "restored");
        await using var restored = await StartAsync("restored");
        Assert.True(NodeStore.IsRestored(restored.Node));
        Assert.Contains("resumes no sessions", Assert.Single(restored.Listener.Status().Problems));
        using var clean = await ConnectAsync(restored, "other", isClean: true);
        Assert.Equal(MqttConnectReasonCode.Success, clean.ConnAck.ReasonCode);
        var resuming = ConnectAsync(restored, "s");

        await using var returned = await StartAsync("seed");

        using var resumed = await resuming;
        Assert.True(resumed.ConnAck.IsSessionPresent);
        Assert.Empty(restored.Listener.Status().Problems);
    }

    [Fact]
    public async Task An_empty_node_refuses_sessions_while_it_waits_for_its_peer()
    {
        var hasty = Brokers.Defaults with { ConnectTimeout = TimeSpan.FromSeconds(20) };
        await using var empty = await StartAsync("member", hasty);

        using var refused = await ConnectAsync(empty, "s");

        Assert.Equal(MqttConnectReasonCode.ServerBusy, refused.ConnAck.ReasonCode);
    }

    [Fact]
    public async Task An_empty_node_refuses_an_operator_while_it_waits_for_its_peer()
    {
        var hasty = Brokers.Defaults with { HandoverTimeout = TimeSpan.FromMilliseconds(200) };
        await using var empty = await StartAsync("member", hasty);

        var error =
            await Assert.ThrowsAsync<GossipException>(() => empty.Listener.DeleteSessionAsync("s"));

        Assert.Equal("not-caught-up", error.Code);
    }

    [Fact]
    public async Task A_listener_whose_node_was_removed_no_longer_counts()
    {
        await using var seed = await StartAsync("seed");
        var roster = seed.Listener.Parts.Roster;
        var member = await StartAsync("member");
        var address = member.Node.Address!;
        await Brokers.UntilAsync(() => roster.RecentlyConnected.Count == 1);

        // The listener cannot announce its end once its node has stopped.
        await member.Node.DisposeAsync();
        await member.Listener.DisposeAsync();
        await Brokers.UntilAsync(() => !roster.ReachesAll);

        // The list of peers learns of the loss independently of the listener's topic.
        await Brokers.UntilAsync(() => !seed.Node.Peers().Any(peer => peer.IsConnected));
        seed.Node.RemovePeer(address);

        await Brokers.UntilAsync(() => roster.ReachesAll);
    }

    private static async Task<RawClient> ConnectAsync(
        Broker broker, string id, bool isClean = false)
    {
        var client = await RawClient.OpenAsync(broker.Listener.Addresses[0]);
        await client.SendAsync(new MqttConnectPacket
        {
            ClientId = id,
            CleanSession = isClean,
            SessionExpiryInterval = 3600,
        });
        client.ConnAck = await client.ExpectAsync<MqttConnAckPacket>();
        return client;
    }

    private void Copy(string from, string to)
    {
        var source = Path.Combine(_directory.FullName, from);
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(_directory.FullName, to, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    private async Task<Broker> StartAsync(string name, MqttOptions? mqtt = null)
    {
        var options = new GossipOptions
        {
            DataDirectory = Path.Combine(_directory.FullName, name),
            Listen = name == "seed" ? _seed : "127.0.0.1:0",
            Bootstrap = name == "seed" ? [] : [_seed],
            Cluster = false,
        };
        if (name != "seed")
        {
            options = options with
            {
                Times = options.Times with { CatchUpTimeout = TimeSpan.FromMinutes(5) },
            };
        }

        var node =
            await GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System);
        return new(node, await MqttListener.StartAsync(node, mqtt ?? Brokers.Defaults));
    }

    private sealed record Broker(GossipNode Node, MqttListener Listener) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Listener.DisposeAsync();
            await Node.DisposeAsync();
        }
    }
}
