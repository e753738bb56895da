using Gossip.Actors;
using Gossip.Actors.Discovery;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>Can an application bring its own way to find peers?</summary>
public sealed class PeerSourceTests
{
    [Fact]
    public async Task A_node_connects_to_what_a_source_finds_as_long_as_one_reports_it()
    {
        await using var cluster = new Cluster();
        var other = await cluster.StartAsync("other", null);
        var (one, another) = (new NameService(other.Address!), new NameService(other.Address!));
        await using var node = await GossipNode.StartAsync(
            new()
            {
                Network = RigDefaults.Network,
                Listen = null,
                Cluster = false,
                MembersOnly = false,
            },
            new() { PeerSources = [one, another], Signer = P256Signer.Generate() },
            NullLoggerFactory.Instance, TimeProvider.System, CancellationToken.None);

        await Cluster.UntilAsync(
            () => Task.FromResult(node.Peers().Any(p => p.State == "connected")),
            () => "not connected");
        (await one.Peers).Vanish(other.Address!);
        (await another.Peers).Discover(other.Address!);
        await cluster.StopAsync(other);

        // It is dialled as before, until the other source gives it up, too.
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Peers().Any(
                p => p.Address == other.Address && p.State != "connected")),
            () => "not dialled any more");
        (await another.Peers).Vanish(other.Address!);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Peers().All(p => p.Address != other.Address)),
            () => "still dialled");
    }

    /// <summary>Says what it knows, and lets the test say more.</summary>
    private sealed class NameService(string address) : IPeerSource
    {
        private readonly TaskCompletionSource<IPeerAddresses> _peers = new();

        public Task<IPeerAddresses> Peers => _peers.Task;

        public Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop)
        {
            peers.Discover(address);
            _peers.SetResult(peers);
            return Task.CompletedTask;
        }
    }
}
