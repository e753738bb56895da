using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Reports the effect of turning off Akka.Remote's passive connections. A system then never writes
/// to a connection that a peer opened, so it cannot answer a peer that does not listen. The node is
/// not refused, because it still works with all other peers.
/// </summary>
internal sealed partial class PassiveConnections(ActorSystem system, ILogger logger)
{
    private const string Setting = "akka.remote.use-passive-connections";

    private int _hasNoted;

    public static void ReportIfOff(ActorSystem system, PeerConnections connections, ILogger logger)
    {
        if (!AreOff(system))
        {
            return;
        }

        if (connections.Listener is null)
        {
            OffWithoutListener(logger);
        }
        else
        {
            Off(logger);
        }
    }

    /// <summary>Logs an error when the first affected peer connects.</summary>
    public void NoteNonListening(Did peer)
    {
        if (Interlocked.Exchange(ref _hasNoted, 1) == 0 && AreOff(system))
        {
            CannotAnswer(logger, peer);
        }
    }

    private static bool AreOff(ActorSystem system) =>
        !system.Settings.Config.GetBoolean(Setting, @default: true);

    [LoggerMessage(680, LogLevel.Warning,
        $"{Setting} is off, so peers that do not listen cannot replicate with this node. Remove "
        + "that setting.")]
    private static partial void Off(ILogger logger);

    [LoggerMessage(681, LogLevel.Warning,
        $"{Setting} is off, and this node does not listen. It replicates nothing with peers that "
        + "have the same setting. Remove it on all nodes, or set gossip.listen.")]
    private static partial void OffWithoutListener(ILogger logger);

    [LoggerMessage(682, LogLevel.Error,
        "Nothing is replicated with {peer}, or with any other peer that does not listen, because "
        + $"{Setting} is off on this node. Remove that setting.")]
    private static partial void CannotAnswer(ILogger logger, Did peer);
}
