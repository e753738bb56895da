using Gossip.Actors;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Mqtt.Tests;

/// <summary>Which nodes wait for a peer before their listener starts.</summary>
[Slow]
public sealed class StartTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_node_that_has_never_had_a_peer_waits_only_at_its_first_start()
    {
        var options = OptionsOf("node") with { Listen = Ports.FindAddress(), Cluster = true };
        Assert.True(await WaitsAsync(options));
        Assert.False(await WaitsAsync(options));

        // A node that has run for a while lists its own address among those of the known peers.
        await using (await StartAsync(options))
        {
            var knownPeers = Path.Combine(options.DataDirectory!, "peers");
            await Brokers.UntilAsync(() => File.Exists(knownPeers));
        }

        Assert.False(await WaitsAsync(options));
    }

    [Fact]
    public async Task A_node_that_has_had_a_peer_waits_although_that_peer_left_in_order()
    {
        await WaitsAsync(OptionsOf("node"));
        await using (var node = await StartAsync(OptionsOf("node")))
        {
            await using var peer = await StartAsync(
                OptionsOf("peer") with { Bootstrap = [node.Address!] });
            await Brokers.UntilAsync(() => node.Peers().Any(p => p.State == "connected"));
        }

        Assert.True(await WaitsAsync(OptionsOf("node")));
    }

    [Fact]
    public async Task A_node_that_is_configured_with_a_peer_waits_at_each_start()
    {
        await using var absent = await StartAsync(OptionsOf("absent"));
        var options = OptionsOf("node");
        await WaitsAsync(options);

        Assert.True(await WaitsAsync(options with { Members = [absent.Did] }));
        Assert.True(await WaitsAsync(options with { Bootstrap = [Ports.FindAddress()] }));
    }

    /// <summary>Starts and stops a node with a listener, and returns whether it waited.</summary>
    private static async Task<bool> WaitsAsync(GossipOptions options)
    {
        var log = new LoggedWarnings { Level = LogLevel.Information };
        var brief = Brokers.Defaults with { StartTimeout = TimeSpan.FromMilliseconds(1) };
        await using var node = await StartAsync(options);
        await using var listener = await MqttListener.StartAsync(node, brief, log);
        return log.With("for a peer that may have newer sessions").Length > 0;
    }

    private GossipOptions OptionsOf(string name) => new()
    {
        DataDirectory = Path.Combine(_directory.FullName, name),
        Listen = "127.0.0.1:0",
        Cluster = false,
    };

    private static Task<GossipNode> StartAsync(GossipOptions options) =>
        GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System);
}
