using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>The checks of <c>gossip doctor</c> that need a node's settings and its machine.
/// </summary>
internal static class SetupChecks
{
    /// <summary>Checks the settings, the disk and the clock, without contacting a peer.</summary>
    public static Finding[] Run(GossipOptions options, TimeProvider time) =>
    [
        .. MembershipCheck.Run(options),
        .. FleetCheck.Run(options),
        .. options.HasSeat ? [StorageCheck.OfSeat] : StorageCheck.Run(options),
        .. ClockSyncCheck.Run(time),
    ];

    /// <summary>Also greets the bootstrap peers, with the node's own key and transport.</summary>
    public static async Task<FindingsShape> RunAsync(GossipNode node, CancellationToken stop)
    {
        var bootstrap = new BootstrapCheck(node.Options, node.PeerTransport, node.Did, node.Time)
        {
            Seats = node.SeatAdmission,
        };
        var peers = await Task.WhenAll(
            node.Options.Bootstrap.Select(address => bootstrap.RunAsync(address, stop)));
        return new([.. Run(node.Options, node.Time), .. FleetCheck.CheckSitesOf(node), .. peers]);
    }
}
