using Gossip.Actors;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>Keeps a client's retained status true although wills can be late or false.</summary>
internal static class WillRules
{
    /// <summary>
    /// Returns the version of a retained will. It is the time at which the client was last seen, so
    /// that the status from a later connection wins. The client's own last status was stored a
    /// moment after that time, and must lose.
    /// </summary>
    public static long VersionOf(SessionRecord record, LatestValue<ReadOnlyMemory<byte>>? current)
    {
        var seen = LatestWrite.VersionAt(record.SeenAt);
        var isOwn = current is not null && MqttHeaders.PublisherIn(current.Headers) == record.Client
            && MqttHeaders.NumberIn(current.Headers, MqttHeaders.Connection) <= record.Connection;
        return isOwn ? Math.Max(seen, current!.Version + 1) : seen;
    }

    /// <summary>
    /// Whether a client's will contradicts its live connection: it is that connection's will, or an
    /// earlier one's with a version that may hide the present status.
    /// </summary>
    public static bool Contradicts(Publication will, long connection) =>
        MqttHeaders.NumberIn(will.Headers, MqttHeaders.Connection) == connection
        || MqttHeaders.NumberIn(will.Headers, LatestHeaders.Version) > connection;
}
