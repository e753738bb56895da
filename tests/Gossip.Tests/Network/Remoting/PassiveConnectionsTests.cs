using Gossip.Tests.Nodes;

namespace Gossip.Tests.Remoting;

[Slow]
public sealed class PassiveConnectionsTests
{
    private const string Off = "akka.remote.use-passive-connections = off";

    private readonly LoggedWarnings _log = new();

    [Fact]
    public async Task A_listening_node_with_the_setting_names_a_peer_that_it_cannot_answer()
    {
        await using var cluster = new Cluster(onDisk: false) { Logs = _log, Akka = Off };
        var listening = await cluster.StartAsync("a", null);
        Assert.Single(_log.With("peers that do not listen cannot replicate"));

        var peer = await cluster.StartAsync("b", o => o with { Listen = null }, listening);

        await Cluster.UntilAsync(
            () => Task.FromResult(_log.With($"Nothing is replicated with {peer.Did}").Length == 1),
            () => "no error was logged");
    }

    /// <summary>Only the setting of the node that accepts the connection matters.</summary>
    [Fact]
    public async Task A_node_that_does_not_listen_is_warned_and_replicates_with_a_default_peer()
    {
        await using var cluster = new Cluster(onDisk: false) { Logs = _log };
        var listening = await cluster.StartAsync("a", null);
        cluster.Akka = Off;
        var peer = await cluster.StartAsync("b", o => o with { Listen = null }, listening);

        await Cluster.PublishAsync(listening, "there");
        await Cluster.PublishAsync(peer, "back");

        await Cluster.ConvergeAsync(2, listening, peer);
        var warning = Assert.Single(_log.With("use-passive-connections"));
        Assert.Contains("this node does not listen", warning, StringComparison.Ordinal);
    }
}
