using Gossip.Actors;
using Gossip.Actors.Discovery;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>A way of your own to find peers; this one has looked them up before.</summary>
public sealed class PeerSourceSample(string found) : IPeerSource
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var other = await Samples.StartAsync(stop);
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = "127.0.0.1:0", MembersOnly = false, AllowInMemory = true },
            new GossipDependencies { PeerSources = [new PeerSourceSample(other.Address!)] },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        await node.JoinAsync(Samples.Topic, stop);
        await node.PublishAsync(
            Samples.Topic, [Samples.Text("x")], new() { Acks = Acks.Peers(1) }, stop);
        await output.WriteLineAsync("connected without a bootstrap address", stop);
    }

    public Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop)
    {
        peers.Discover(found);
        return Task.CompletedTask;
    }
}
