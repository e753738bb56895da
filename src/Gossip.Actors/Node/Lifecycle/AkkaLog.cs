using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Writes Akka's warnings and errors to the node's log. Those of Akka.Remote about connections are
/// for debugging: the node itself logs which peers connect and disconnect.
/// </summary>
internal sealed partial class AkkaLog : ReceiveActor
{
    public AkkaLog(ILogger logger)
    {
        Receive<Error>(e => Write(logger, LevelOf(e, LogLevel.Error), e, e.Cause));
        Receive<Warning>(w => Write(logger, LevelOf(w, LogLevel.Warning), w, w.Cause));
    }

    public static Props Of(ILogger logger) => Props.Create(() => new AkkaLog(logger));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(Error));
        Context.System.EventStream.Subscribe(Self, typeof(Warning));
    }

    /// <summary>
    /// Lowers the level of messages about peers that are away, which is no error of this node.
    /// </summary>
    private static LogLevel LevelOf(LogEvent said, LogLevel otherwise) =>
        IsOf(said, "Akka.Remote")
            || said.LogSource.StartsWith("remoting", StringComparison.Ordinal)
            || said.LogSource.Contains("/endpointManager/", StringComparison.Ordinal)
            || (IsOf(said, "Akka.Cluster") && IsAboutReachability(said))
            ? LogLevel.Debug
            : IsOf(said, "Akka.Cluster") && otherwise == LogLevel.Warning
                ? LogLevel.Information
                : otherwise;

    /// <summary>Akka.Cluster also logs this for a member that has left cleanly.</summary>
    private static bool IsAboutReachability(LogEvent said) =>
        $"{said.Message}".Contains("Marking node", StringComparison.Ordinal);

    private static bool IsOf(LogEvent said, string part) =>
        said.LogClass.Namespace?.StartsWith(part, StringComparison.Ordinal) == true;

    private static void Write(ILogger logger, LogLevel level, LogEvent said, Exception? cause) =>
        Write(logger, level, said.LogSource, said.Message, cause);

    [LoggerMessage(EventId = 900, Message = "Akka, {Source}: {Text}")]
    private static partial void Write(
        ILogger logger, LogLevel level, string source, object text, Exception? cause);
}
