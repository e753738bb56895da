using Gossip.Actors.Protocol.Peers;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Doctor;

/// <summary>Compares the clock of a running node with those of its connected peers.</summary>
internal static class PeerClockCheck
{
    private const string Name = "peer clocks";

    public static IEnumerable<Finding> Judge(PeerShape[] peers) =>
        peers.All(peer => peer.ClockOffset is null) ? [] : peers
            .Select(peer => ClockOffsets.Warning(
                NodeName.Describe(peer.Name, peer.Did), peer.ClockOffset))
            .OfType<string>()
            .Select(warning => new Finding(Name, FindingLevel.Warning, warning))
            .DefaultIfEmpty(new(Name, FindingLevel.Ok,
                $"All peer clocks are within {ClockOffsets.MillisecondsMax / 1000} seconds of this "
                + "node's clock."));
}
