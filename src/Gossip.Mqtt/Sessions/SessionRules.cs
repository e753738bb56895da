using Gossip.Actors;
using Gossip.Mqtt.Sessions.Handover;

namespace Gossip.Mqtt.Sessions;

/// <summary>Decides what a CONNECT, and the end of its connection, do to a stored session.
/// </summary>
internal static class SessionRules
{
    /// <summary>Common client libraries connect again within a few seconds.</summary>
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether a CONNECT must be ignored, because its client has given up and may have connected
    /// again since. Otherwise it would take the session from that later connection.
    /// </summary>
    /// <param name="stored">The client's newest record.</param>
    /// <param name="connect">What is known of the CONNECT.</param>
    public static bool IsOutdated(SessionRecord? stored, WaitingConnect connect)
    {
        var endsConnection = stored is { DisconnectedAt: null };
        if (connect.Since is not { } since)
        {
            return connect.IsAbandoned && endsConnection;
        }

        // A client that is still there may have sent it after the pause, so it is only refused if
        // it would destroy something.
        var isHarmful = endsConnection || connect.HasClientLeft
            || (connect.IsCleanStart && stored is { IsPersistent: true });
        return connect.IsAbandoned
            || (isHarmful && stored?.Connection > LatestWrite.VersionAt(since));
    }

    /// <summary>
    /// Whether a CONNECT must first publish the will of an ended connection: a new session ends its
    /// delay, or it has none and was only held back.
    /// </summary>
    public static bool EndsWillDelay(SessionRecord? stored, SessionRecord? resumed) =>
        stored is { DisconnectedAt: not null, Will: not null }
        && (resumed is null || stored.EffectiveWillDelay == TimeSpan.Zero);

    /// <summary>Adds what a connection inherits to its first record.</summary>
    /// <param name="own">The record with the terms of the new connection.</param>
    /// <param name="stored">The client's newest record, as far as this listener knows.</param>
    /// <param name="resumed">The session that the connection continues, or null.</param>
    /// <param name="isFork">
    /// Whether another node may have a record that this connection should have continued.
    /// </param>
    /// <param name="reach">The result of the handover.</param>
    /// <param name="others">The other listeners, reachable or not.</param>
    public static SessionRecord Open(
        SessionRecord own, SessionRecord? stored, SessionRecord? resumed, bool isFork,
        Reach reach, IReadOnlyList<long> others) => own with
        {
            Exchanges = PacketIds.Continue(own, resumed, reach, others),
            Fork = isFork ? SessionFork.After(stored, resumed) : null,
        };

    /// <summary>
    /// Delays the will of a client that was told to connect again. The client may have vanished
    /// unnoticed, so its will must not be discarded.
    /// </summary>
    public static SessionRecord AwaitReconnect(SessionRecord record) =>
        record.WillDelay < ReconnectTime ? record with { WillDelay = ReconnectTime } : record;

    /// <summary>Returns the last record of a connection, and whether its will is due now.</summary>
    public static (SessionRecord Record, bool IsWillDue) Close(
        SessionRecord current, DateTimeOffset end, TimeSpan expiry, bool discardsWill)
    {
        var record = current with
        {
            DisconnectedAt = end,
            Expiry = expiry,
            Will = discardsWill ? null : current.Will,
            Details = expiry > TimeSpan.Zero ? current.Details : null,
        };
        return (record, record.Will is not null && record.EffectiveWillDelay == TimeSpan.Zero);
    }
}

/// <summary>A CONNECT that has not been answered.</summary>
/// <param name="IsCleanStart">Whether it discards the stored session.</param>
/// <param name="HasClientLeft">Whether its client has closed the connection.</param>
/// <param name="IsAbandoned">Whether the client has done so without sending more.</param>
/// <param name="Since">The beginning of a pause in which it may have arrived, or null.</param>
internal readonly record struct WaitingConnect(
    bool IsCleanStart, bool HasClientLeft, bool IsAbandoned, DateTimeOffset? Since);
