using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol.Peers;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;

namespace Gossip.Host.Doctor;

/// <summary>Asks a running node what is wrong with its peers and their clocks.</summary>
internal static class RunningPeersCheck
{
    public const string Name = "peers";

    public static async Task<Finding[]> RunAsync(NodeClient node, CancellationToken stop)
    {
        var status = await node.GetAsync("/status", ApiJson.Shared.StatusShape, stop);
        var all = await node.GetAsync("/peers", ApiJson.Shared.PeersShape, stop);
        var named = (await node.ReadNamesAsync(stop))?.Nodes ?? [];
        var names = new ShortNames(new([], named));
        var hubs = named.Where(peer => peer.Role == "hub").Select(peer => peer.Did).ToHashSet();
        var peers = Array.ConvertAll(all.Peers, p => p with { Name = names.Find(p.Did) ?? p.Name });
        return [.. Judge(status, peers, hubs), .. PeerClockCheck.Judge(peers)];
    }

    private static IEnumerable<Finding> Judge(
        StatusShape status, PeerShape[] peers, HashSet<string> hubs)
    {
        string?[] warnings =
        [
            DescribeIsolation(status, peers, hubs),
            .. status.PeerWarnings,
            .. peers.Where(peer => peer.Reputation.Standing is "blocked" or "banned").Select(peer =>
                $"This node has {peer.Reputation.Standing} {peer.Did}. For the reason, run: gossip "
                + "peers"),
            .. status.Partitions.Where(peer => !peer.IsBack && !hubs.Contains(peer.Did)).Select(
                peer => $"{NodeName.Describe(peer.Name, peer.Did)} has been unreachable since "
                    + $"{Terminal.Time(peer.SilentSince)}. If it is gone for good, run: "
                    + ShellCommand.Format("gossip peers remove", [peer.Did])),
        ];
        return warnings.OfType<string>()
            .Select(warning => new Finding(Name, FindingLevel.Warning, warning))
            .DefaultIfEmpty(new(Name, FindingLevel.Ok,
                $"The node reports no problems with peers (connected: {status.PeersConnected})."));
    }

    /// <summary>A node stays ready while it is offline, so its health does not show this.</summary>
    private static string? DescribeIsolation(
        StatusShape status, PeerShape[] peers, HashSet<string> hubs)
    {
        var connected = peers.Where(peer => peer.IsConnected).Select(peer => peer.Did!);
        if (hubs.Count > 0 && !hubs.Overlaps(connected))
        {
            return "This site is not connected to its hub, and keeps "
                + $"{Plural.Of(status.Unsent?.Messages ?? 0, "unsent message")} until it is. Check "
                + "the hub and the network.";
        }

        return status.PeersConnected == 0 && peers.Length > 0
            ? "No peer is connected, so new messages stay on this node. For the reasons, run: "
                + "gossip peers"
            : null;
    }
}
