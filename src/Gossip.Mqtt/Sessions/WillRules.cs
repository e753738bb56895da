using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>Keeps a client's retained status true although wills can be late or false.</summary>
internal static class WillRules
{
    /// <summary>Returns the version of a retained will.</summary>
    /// <remarks>
    /// If the connection was seen to end, the will replaces the current value, whoever wrote it. It
    /// is dated back only where the client may have announced itself at an unreachable node.
    /// </remarks>
    /// <param name="record">The session, with the end of its connection if that was seen.</param>
    /// <param name="current">The retained message that this node has for the will's name.</param>
    /// <param name="witness">What this node knows of the other listeners.</param>
    public static long VersionOf(
        SessionRecord record, LatestValue<ReadOnlyMemory<byte>>? current, WillWitness witness)
    {
        var isSeen = record.DisconnectedAt is not null && !witness.WasPaused;
        var time = isSeen && witness.ReachesAll ? record.DisconnectedAt!.Value : record.SeenAt;
        var version = Math.Max(LatestWrite.VersionAt(time), witness.LastHeartbeat);
        if (current is null)
        {
            return version;
        }

        var isOwn = MqttHeaders.PublisherIn(current.Headers) == record.Client;
        var isFromLaterConnection = isOwn
            && MqttHeaders.NumberIn(current.Headers, MqttHeaders.Connection) > record.Connection;
        var isFromItsListener = current.Author == witness.Node
            && current.Version <= version + witness.HeartbeatInterval.TotalMicroseconds;
        return isFromLaterConnection ? Math.Min(version, Math.Max(0, current.Version - 1))
            : isSeen || isOwn || isFromItsListener ? Math.Max(version, current.Version + 1)
            : version;
    }

    /// <summary>
    /// Whether a client's will contradicts its live connection: it is that connection's will, or an
    /// earlier one's with a version that may hide the present status.
    /// </summary>
    public static bool Contradicts(Publication will, long connection) =>
        MqttHeaders.NumberIn(will.Headers, MqttHeaders.Connection) == connection
        || MqttHeaders.NumberIn(will.Headers, LatestHeaders.Version) > connection;
}

/// <summary>What the listener that publishes a will knows besides the session's record.</summary>
internal readonly record struct WillWitness
{
    /// <summary>Whether all other listeners are reachable.</summary>
    public bool ReachesAll { get; init; }

    /// <summary>Whether the connection ended at an unknown time, while this node was paused.
    /// </summary>
    public bool WasPaused { get; init; }

    /// <summary>The node of the client's listener, if that has fallen silent.</summary>
    public string? Node { get; init; }

    /// <summary>The version of that listener's last heartbeat, or 0.</summary>
    public long LastHeartbeat { get; init; }

    /// <summary>For how long the listener can have run after that heartbeat.</summary>
    public TimeSpan HeartbeatInterval { get; init; }
}
