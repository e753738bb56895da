using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Samples.Manual;

/// <summary>Runs the examples of the pages in docs/ that need only a node and one peer.</summary>
public static class ManualSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var peer = await Samples.StartAsync(stop);
        await peer.JoinAsync(new TopicName("ordering/orders"), stop);
        await HostingPage.WithoutHostAsync(
            new() { Listen = null, Bootstrap = [peer.Address!], AllowInMemory = true },
            new() { Messages = new MessageTypes().Add<Order>("order") },
            node => EntitiesPage.SendAsync(node, output, stop),
            stop);
        await MemoryTopicsPage.RunAsync(output, stop);
        await SignalRPage.RunAsync(stop);
    }
}
