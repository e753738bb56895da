using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>Logs the events about a peer, with its name if it has one.</summary>
internal sealed partial class PeerEventLog(
    NodeContext node, PeerHistory history, IReadOnlyList<IPeerRelations> relations)
{
    public void Write(NodeEvent happened)
    {
        var logger = node.Logger;
        switch (happened)
        {
            case NodeEvent.PeerAdded(var did, "") { Name: var name }:
                DialerAdded(logger, Describe(did, name));
                break;
            case NodeEvent.PeerAdded(var did, var address) { Name: var name }:
                PeerAdded(logger, Describe(did, name), address);
                break;
            case NodeEvent.PeerRemoved(var did, "", var reason):
                DialerRemoved(logger, Describe(did), reason);
                break;
            case NodeEvent.PeerRemoved(var did, var address, var reason):
                PeerRemoved(logger, Describe(did), address, reason);
                break;
            case NodeEvent.PartitionSuspected(var did, var since):
                var silence = TimeSpan.FromMilliseconds(node.Now.UnixMilliseconds - since);
                PartitionSuspected(logger, Describe(did), silence.TotalSeconds);
                break;
            case NodeEvent.PartitionHealed(var did, var after):
                PartitionHealed(logger, Describe(did), after.TotalSeconds);
                break;
            case NodeEvent.PeerJudged(var did, var standing, var reason):
                PeerJudged(logger, Describe(did), standing, reason);
                break;
        }
    }

    public void WriteForgotten(Did peer) => PeerForgotten(
        node.Logger, Describe(peer), node.Options.Times.ForgetEphemeral.TotalSeconds);

    [LoggerMessage(765, LogLevel.Information,
        "Forgot {peer}, which has no lasting disk and has been away for {seconds:0} s.")]
    private static partial void PeerForgotten(ILogger logger, string peer, double seconds);

    [LoggerMessage(766, LogLevel.Information, "Connected to {peer} at {address}.")]
    private static partial void PeerAdded(ILogger logger, string peer, string address);

    [LoggerMessage(762, LogLevel.Information, "Connected to {peer}.")]
    private static partial void DialerAdded(ILogger logger, string peer);

    [LoggerMessage(767, LogLevel.Information, "Disconnected from {peer} at {address}: {reason}")]
    private static partial void PeerRemoved(
        ILogger logger, string peer, string address, string reason);

    [LoggerMessage(763, LogLevel.Information, "Disconnected from {peer}: {reason}")]
    private static partial void DialerRemoved(ILogger logger, string peer, string reason);

    [LoggerMessage(768, LogLevel.Warning,
        "Peer {peer} has been unreachable for {seconds:0} s. It is down, or the network is "
        + "partitioned.")]
    private static partial void PartitionSuspected(ILogger logger, string peer, double seconds);

    [LoggerMessage(769, LogLevel.Information,
        "Peer {peer} is in sync again after being unreachable for {seconds:0} s.")]
    private static partial void PartitionHealed(ILogger logger, string peer, double seconds);

    [LoggerMessage(770, LogLevel.Warning, "The reputation of {peer} is now {standing}: {reason}")]
    private static partial void PeerJudged(
        ILogger logger, string peer, ReputationLevel standing, string reason);

    private string Describe(Did peer) => Describe(peer, history.NameOf(peer));

    private string Describe(Did peer, string? name) => NodeName.Describe(
        name ?? relations.Select(one => one.Describe(peer)).OfType<string>().FirstOrDefault(),
        $"{peer}");
}
