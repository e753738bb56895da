using Gossip.Actors.Diagnostics;
using Gossip.Actors.Discovery;

namespace Gossip.Actors.Runtime;

/// <summary>Runs one source of peer addresses as long as the node runs.</summary>
internal sealed class PeerSourceRun(NodeContext node, PeerAdministration peers, IPeerSource source)
    : IPeerAddresses
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    public void Discover(string address) => peers.Discover(address, source);

    public void Vanish(string address) => peers.Vanish(address, source);

    public async Task RunAsync(CancellationToken stop)
    {
        // A source may take long before it first waits: the node starts meanwhile.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var lastReason = "";
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await source.RunAsync(node.Self, this, stop).ConfigureAwait(false);
                return;
            }
#pragma warning disable CA1031 // Not swallowed: it is logged, and the source runs again.
            catch (Exception e)
#pragma warning restore CA1031
            {
                if (!stop.IsCancellationRequested && e.Message != lastReason)
                {
                    lastReason = e.Message;
                    node.Logger.PeerSourceFailed(source.GetType().Name, e.Message);
                }
            }

            await Task.Delay(Pause, node.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
