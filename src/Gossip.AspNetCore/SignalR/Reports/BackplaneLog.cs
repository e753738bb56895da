namespace Gossip.AspNetCore.SignalR.Reports;

/// <summary>Log messages of the SignalR backplane.</summary>
internal static partial class BackplaneLog
{
    [LoggerMessage(1400, LogLevel.Warning,
        "The SignalR connection {ConnectionId} is closed, because more than {Bytes} bytes are "
        + "waiting for its client. The limit is the option ClientBufferBytes.")]
    public static partial void ClientTooSlow(this ILogger logger, string connectionId, long bytes);

    [LoggerMessage(1401, LogLevel.Warning,
        "The SignalR connection {ConnectionId} is closed, because an instance without the protocol "
        + "{Protocol} has sent it a message. Add the same hub protocols on all instances.")]
    public static partial void ProtocolMissing(
        this ILogger logger, string connectionId, string protocol);

    [LoggerMessage(1402, LogLevel.Warning,
        "{Messages} SignalR messages of the instance {Node} expired before they arrived. "
        + "{Connections} connections that may have missed them are closed, and can reconnect.")]
    public static partial void MessagesLost(
        this ILogger logger, long messages, string node, int connections);

    [LoggerMessage(1403, LogLevel.Warning,
        "The SignalR instance {Node} has been silent for {Seconds} s. Calls no longer wait for it. "
        + "If it has crashed, the messages that it had not passed on are lost.")]
    public static partial void InstanceLost(this ILogger logger, string node, double seconds);

    [LoggerMessage(1404, LogLevel.Information, "The SignalR instance {Node} is back.")]
    public static partial void InstanceReturned(this ILogger logger, string node);

    [LoggerMessage(1405, LogLevel.Information,
        "{Messages} SignalR messages of the instance {Node} are not delivered, because it ended "
        + "before this instance could meet it. This is normal after a restart.")]
    public static partial void OldMessagesDropped(this ILogger logger, int messages, string node);

    [LoggerMessage(1406, LogLevel.Warning,
        "The node {Node} has published something else than a message of the SignalR backplane to "
        + "{Topic}. It is ignored, and further such messages are not logged.")]
    public static partial void MessageMalformed(this ILogger logger, string node, string topic);

    [LoggerMessage(1407, LogLevel.Warning,
        "This instance stops before every other instance has confirmed its last SignalR messages, "
        + "so some clients may not get them. Check the connections between the nodes.")]
    public static partial void LastMessagesUnconfirmed(this ILogger logger);

    [LoggerMessage(1408, LogLevel.Warning,
        "This instance stops without an answer from any other in {Topic}, so its SignalR messages "
        + "may have reached no client. If its node has not connected, check the bootstrap "
        + "addresses. Otherwise, check that all instances have the same member-secret-file and "
        + "ApplicationName, and that the link is not overloaded.")]
    public static partial void NobodyReached(this ILogger logger, string topic);

    [LoggerMessage(1409, LogLevel.Warning,
        "More than {Bytes} bytes of SignalR messages are waiting for a slow instance. They are no "
        + "longer held back, so that instance may miss some and close its connections. Await the "
        + "calls that send them.")]
    public static partial void SenderTooFast(this ILogger logger, long bytes);

    [LoggerMessage(1410, LogLevel.Warning,
        "The SignalR connection {ConnectionId} is closed, because a write to it has failed.")]
    public static partial void WriteFailed(
        this ILogger logger, Exception error, string connectionId);
}
