using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Doctor;

/// <summary>Compares the clock of a running node with those of its connected peers.</summary>
internal static class PeerClockCheck
{
    private const string Name = "peer clocks";

    /// <summary>Well above the error of the estimate, which includes the network's delay.</summary>
    private const long OffsetMillisecondsMax = 30_000;

    /// <summary>Returns nothing when no node runs on the data directory.</summary>
    public static async Task<IEnumerable<Finding>> RunAsync(
        string? directory, CancellationToken stop)
    {
        try
        {
            using var node = await NodeCheck.ConnectAsync(directory, stop);
            return node is null
                ? []
                : Judge((await node.GetAsync("/peers", ApiJson.Shared.PeersShape, stop)).Peers);
        }
        catch (CommandException)
        {
            // The node is down or needs a token; the check of the node reports its state.
            return [];
        }
    }

    public static IEnumerable<Finding> Judge(PeerShape[] peers)
    {
        var measured = peers.Where(peer => peer.ClockOffset is not null).ToArray();
        return measured.Length == 0 ? [] : measured
            .Where(peer => Math.Abs(peer.ClockOffset!.Value) > OffsetMillisecondsMax)
            .Select(peer => new Finding(Name, FindingLevel.Warning,
                $"The clock of {peer.Did} differs from this node's by "
                + $"{ClockText.OffsetOf(peer)}. Entries still replicate, but one of the two "
                + "writes wrong timestamps. Run a time service on both machines."))
            .DefaultIfEmpty(new(Name, FindingLevel.Ok,
                $"All peer clocks are within {OffsetMillisecondsMax / 1000} seconds of this node's "
                + "clock."));
    }
}
