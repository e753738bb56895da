using Gossip.Mqtt.Topics;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Telemetry;

/// <summary>The log messages of a listener.</summary>
internal static partial class MqttLog
{
    public const string Category = "Gossip.Mqtt";

    /// <summary>Makes a name that anybody may have chosen safe and short enough for the log.
    /// </summary>
    public static string Printable(string name) =>
        string.Concat(name.Take(MqttNames.SubjectBytesMax).Where(c => !char.IsControl(c)));

    [LoggerMessage(1020, LogLevel.Information, "MQTT clients can connect at {address}.")]
    public static partial void Listening(this ILogger logger, string address);

    [LoggerMessage(
        EventId = 1021, Message = "The MQTT listener refused client {client} ({reason}). {detail}")]
    public static partial void Refused(
        this ILogger logger, LogLevel level, object? client, string reason, string detail,
        Exception? error);

    [LoggerMessage(
        EventId = 1080,
        Message = "The MQTT client {client} has connected, with a {session} session and a "
            + "keep-alive of {keepAlive} s.")]
    public static partial void Connected(
        this ILogger logger, LogLevel level, object? client, string session, int keepAlive);

    [LoggerMessage(
        EventId = 1081, Message = "The MQTT client {client} has disconnected ({reason}).")]
    public static partial void Disconnected(
        this ILogger logger, LogLevel level, object? client, string reason);

    [LoggerMessage(1085, LogLevel.Information,
        "An operator has disconnected the MQTT client {client}.")]
    public static partial void DisconnectedByOperator(this ILogger logger, ClientKey client);

    [LoggerMessage(1086, LogLevel.Information,
        "An operator has deleted the session of the MQTT client {client}.")]
    public static partial void DeletedByOperator(this ILogger logger, ClientKey client);

    [LoggerMessage(1087, LogLevel.Warning,
        "An operator's request to disconnect the MQTT client {client} is ignored, because its "
        + "deadline passed {seconds} s ago. Either the request was delayed, or the clocks of the "
        + "nodes differ.")]
    public static partial void OperatorRequestIgnored(
        this ILogger logger, ClientKey client, long seconds);

    [LoggerMessage(1022, LogLevel.Warning,
        "Retention deleted {entries} entries before the MQTT session {client} had passed them, so "
        + "the client may have lost messages. To keep more, raise mqtt.keep or mqtt.keep-bytes.")]
    public static partial void Overtaken(this ILogger logger, ClientKey client, long entries);

    [LoggerMessage(
        EventId = 1035,
        Message = "The offline queue of the MQTT session {client} holds {bytes} bytes, and has no "
            + "room for the next message. That one and later ones remain only until retention "
            + "deletes them. The limit is mqtt.queue-bytes-max, or less if the queues of its name "
            + "use much of the room for all.")]
    public static partial void QueueFull(
        this ILogger logger, LogLevel level, object client, int bytes);

    [LoggerMessage(1024, LogLevel.Warning,
        "This node cannot use the cursor of the MQTT session {client}, so the client gets all "
        + "stored messages again. {detail}")]
    public static partial void CursorUnusable(this ILogger logger, ClientKey client, string detail);

    [LoggerMessage(1025, LogLevel.Information,
        "The MQTT listener waits up to {timeout} for a peer that may have newer sessions.")]
    public static partial void WaitingForPeers(this ILogger logger, TimeSpan timeout);

    [LoggerMessage(1040, LogLevel.Warning,
        "The setting mqtt.payload-bytes-max is {own}, but sizes.payload-bytes-max limits payloads "
        + "to {limit} bytes. To admit larger ones, raise sizes.payload-bytes-max, which can be at "
        + "most 942 KiB.")]
    public static partial void PayloadLimitDefeated(this ILogger logger, int own, int limit);

    [LoggerMessage(1041, LogLevel.Warning,
        "The setting mqtt.subscriptions-max is {own}, but with sizes.payload-bytes-max at {limit}, "
        + "a persistent session has room for only about {fitting} subscriptions. Further ones are "
        + "refused. To admit more, raise sizes.payload-bytes-max.")]
    public static partial void SubscriptionLimitDefeated(
        this ILogger logger, int own, int limit, int fitting);

    [LoggerMessage(1044, LogLevel.Warning,
        "The setting mqtt.connections-max is {own}, but the process's limit of {limit} open files "
        + "leaves room for at most {fitting} clients. Further ones are refused. To admit more, "
        + "raise that limit (ulimit -n, or LimitNOFILE in systemd).")]
    public static partial void ConnectionLimitDefeated(
        this ILogger logger, int own, int limit, int fitting);

    [LoggerMessage(1042, LogLevel.Warning,
        "The MQTT client {client} may get messages from before its shared subscription, because "
        + "the consumer group could not begin again. {detail}")]
    public static partial void SharedNotRestarted(
        this ILogger logger, ClientKey client, string detail);

    [LoggerMessage(
        EventId = 1045,
        Message = "The shared subscription '{filter}' has dropped a message to '{name}', because "
            + "none of its connected members may read it. Give the members the right, or narrow "
            + "the filter.")]
    public static partial void SharedDropped(
        this ILogger logger, LogLevel level, string filter, string name);

    [LoggerMessage(1046, LogLevel.Warning,
        "The shared subscription '{filter}' keeps a message to '{name}' for {awaited}, because no "
        + "connected member may read it. This can stop its other messages. {remedy}")]
    public static partial void SharedWaiting(
        this ILogger logger, string filter, string name, string awaited, string remedy);

    [LoggerMessage(1043, LogLevel.Warning,
        "The memory topic of this MQTT listener is {own}, but that of the listener at {node} is "
        + "{other}. Subscribers miss the messages that go through a memory topic which their own "
        + "listener does not have. Set the same mqtt.memory-topic on every node.")]
    public static partial void MemoryTopicsDiffer(
        this ILogger logger, string own, string node, string other);

    [LoggerMessage(1026, LogLevel.Warning,
        "The message {message} reaches no MQTT client, because its subject '{subject}' is not that "
        + "of an MQTT name. To publish to an MQTT name, use MqttNames.ToPublishOptions(name). "
        + "Further such messages are not logged.")]
    public static partial void SubjectIsNoName(this ILogger logger, string message, string subject);
}
