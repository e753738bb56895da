using Gossip.Actors;
using Gossip.Actors.Discovery;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>Two nodes that cannot reach each other until the partition is healed.</summary>
public sealed class Partition : IPeerSource, IAsyncDisposable
{
    private readonly TaskCompletionSource _healed =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Partition(GossipNode one) => One = one;

    public GossipNode One { get; }

    public GossipNode Other { get; private set; } = null!;

    public static async Task<Partition> StartAsync(CancellationToken stop)
    {
        var partition = new Partition(await Samples.StartAsync(stop));
        partition.Other = await GossipNode.StartAsync(
            new GossipOptions { Listen = "127.0.0.1:0", MembersOnly = false, AllowInMemory = true },
            new GossipDependencies { PeerSources = [partition] },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        return partition;
    }

    public void Heal() => _healed.TrySetResult();

    public async Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop)
    {
        await _healed.Task.WaitAsync(stop);
        peers.Discover(One.Address!);
    }

    public async ValueTask DisposeAsync()
    {
        await One.DisposeAsync();
        await Other.DisposeAsync();
    }
}
