using Gossip.Actors;
using Gossip.Host.Contracts;
using Gossip.Host.Doctor;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Checks what <c>gossip doctor</c> says about the node at a bootstrap address.</summary>
public sealed class BootstrapCheckTests
{
    [Theory]
    [InlineData(TransportKind.Tcp)]
    [InlineData(TransportKind.WebSocket)]
    public async Task A_node_of_this_version_is_ok(TransportKind transport)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync(
            "node", options => options with { Times = RecordedPeer.Times, Transport = transport });

        var finding = await CheckAsync(node.Address!, transport);

        Assert.Equal(new("bootstrap", FindingLevel.Ok, $"{node.Address} is reachable."), finding);
        Assert.Empty(node.Status().RecentRefusals);
    }

    [Fact]
    public async Task A_node_of_the_first_release_causes_a_warning()
    {
        using var peer = new RecordedPeer();
        await using var listener = await peer.Transport.ListenAsync("127.0.0.1:0", default);

        var check = CheckAsync(listener.Address);
        var sent = await RecordedPeer.ReplayAsync(
            await listener.AcceptAsync(default).WaitAsync(GossipProcess.Deadline),
            RecordedPeer.Hello);
        var finding = await check;

        Assert.Null(sent);
        Assert.Equal(FindingLevel.Warning, finding.Level);
        Assert.Equal($"{listener.Address} {Actors.Remoting.FirstRelease.Advice}", finding.Text);
    }

    internal static async Task<Finding> CheckAsync(
        string address, TransportKind transport = TransportKind.Tcp)
    {
        var options = new GossipOptions { Times = RecordedPeer.Times, Transport = transport };
        return await PeerCheck.RunAsync(address, options, TimeProvider.System, default);
    }
}
