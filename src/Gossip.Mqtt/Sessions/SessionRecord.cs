using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Sessions;

/// <summary>All that another node needs to continue a session or to publish its will.</summary>
/// <param name="Client">Whose session it is.</param>
/// <param name="Listener">Identifies the run of the listener that accepted the connection.</param>
/// <param name="Connection">The start of the connection, in Unix microseconds.</param>
internal sealed record SessionRecord(ClientKey Client, long Listener, long Connection)
{
    /// <summary>
    /// The versions of 500 writes. One client does not begin two connections within a millisecond.
    /// </summary>
    public const long WritesGapMax = 1000;

    /// <summary>Leaves room for what an earlier connection writes until it is closed.</summary>
    private const long TakeoverMargin = 10_000;

    /// <summary>About the year 6400, which leaves room to add an expiry.</summary>
    private const long MillisecondsMax = 1L << 47;

    /// <summary>The number of records that the connection wrote before this one.</summary>
    public long Writes { get; init; }

    /// <summary>Whether this record was written on the connection's behalf, to end it.</summary>
    public bool IsSettled { get; init; }

    /// <summary>Whether an operator has deleted the session, so no connection continues it.
    /// </summary>
    public bool IsDeletion { get; init; }

    /// <summary>
    /// A later connection wins over all writes of an earlier one. The odd steps are for settling,
    /// so a node that settles an outdated record never overwrites a newer one.
    /// </summary>
    public long Version => Connection + (2 * Writes) + (IsSettled ? 1 : 0);

    /// <summary>The start of the connection, which follows the end of the previous one.</summary>
    public DateTimeOffset ConnectedAt =>
        DateTimeOffset.UnixEpoch.AddMilliseconds(Math.Min(Connection / 1000, MillisecondsMax));

    /// <summary>When the client last sent something.</summary>
    public DateTimeOffset SeenAt { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>Null while the client is connected.</summary>
    public DateTimeOffset? DisconnectedAt { get; init; }

    /// <summary>How long the session outlasts its connection.</summary>
    public TimeSpan Expiry { get; init; }

    public ImmutableArray<ClientSubscription> Subscriptions { get; init; } = [];

    /// <summary>The names whose current value the client must get, as it may have an older one.
    /// </summary>
    public ImmutableArray<string> Corrections { get; init; } = [];

    /// <inheritdoc cref="SubscriptionList.HasUsedQos2"/>
    public bool HasUsedQos2 { get; init; }

    /// <summary>Covers the messages that the client has acknowledged or does not want.</summary>
    public string Cursor { get; init; } = "";

    /// <summary>For a bridge, covers the retained messages that it is known to have received.
    /// </summary>
    public string? BridgeCursor { get; init; }

    /// <summary>Null if the session is not persistent, or if release 0.3.0 wrote the record.
    /// </summary>
    public StoredExchanges? Exchanges { get; init; }

    /// <summary>Null if all listeners have handed the session over to this connection.</summary>
    public SessionFork? Fork { get; init; }

    /// <summary>Null if release 0.3.0 wrote the record, or if it had no room.</summary>
    public ClientDetails? Details { get; init; }

    /// <summary>The DID of the node that wrote it. Only the directory's records have it.</summary>
    public string? Author { get; init; }

    /// <summary>The will, until it is published or discarded.</summary>
    public ClientMessage? Will { get; init; }

    public TimeSpan WillDelay { get; init; }

    /// <summary>The end of the session cuts the delay short.</summary>
    public TimeSpan EffectiveWillDelay => WillDelay < Expiry ? WillDelay : Expiry;

    public bool IsPersistent => Expiry > TimeSpan.Zero;

    /// <summary>Whether a node still has to end the connection or publish the will.</summary>
    public bool IsOpen => DisconnectedAt is null || Will is not null;

    /// <summary>Whether a clock that was never set has dated the end of the connection.</summary>
    public bool IsUndated => DisconnectedAt is { } end && UnsetClocks.Show(end);

    /// <summary>Returns a start time that wins even if this node's clock is behind.</summary>
    public static long NextConnection(SessionRecord? previous, DateTimeOffset now)
    {
        // The will of the previous connection has the time of its end as its version.
        var start = previous?.DisconnectedAt is { } end && end > now ? end : now;
        return Math.Max(LatestWrite.VersionAt(start), (previous?.Version ?? 0) + TakeoverMargin);
    }

    public bool CanResumeAt(DateTimeOffset now) => IsPersistent && !(AbsenceAt(now) >= Expiry);

    public bool IsOfSameConnection(SessionRecord other) =>
        Listener == other.Listener && Connection == other.Connection;

    /// <summary>Whether a version is that of this record, or of a later one of its connection.
    /// </summary>
    public bool IsContinuedAt(long version) =>
        version >= Version && version - Version < WritesGapMax;

    /// <summary>Whether this stored record has taken the session from a connection.</summary>
    public bool Supersedes(SessionRecord own) =>
        !IsOfSameConnection(own) && Version >= own.Connection;

    /// <summary>Whether it is time to settle this record.</summary>
    /// <param name="now">The earliest time that it can be.</param>
    /// <param name="abandonedFor">
    /// For how long no listener has been serving the client. It is negative while one may be.
    /// </param>
    public bool IsDue(DateTimeOffset now, TimeSpan abandonedFor) =>
        IsOpen && abandonedFor >= TimeSpan.Zero
        && (AbsenceAt(now) ?? abandonedFor) >= EffectiveWillDelay;

    /// <summary>Gives up the deliveries, and turns their retained messages into corrections.
    /// </summary>
    public SessionRecord WithoutOutbound() => this with
    {
        Exchanges = Exchanges?.WithoutOutbound(),
        Corrections = [.. Corrections.Union(Exchanges?.ValueNames ?? [])],
    };

    /// <summary>
    /// Makes the next connection send the current values of further names. If they are too many to
    /// list, it sends all retained messages of the subscriptions.
    /// </summary>
    public SessionRecord WithCorrections(ImmutableArray<string> names) =>
        names.Length < Session.SentNamesMax
        && names.Sum(name => name.Length) <= CorrectionQueue.NameCharsMax
            ? this with { Corrections = [.. Corrections.Union(names)] }
            : this with { Subscriptions = [.. Subscriptions.Select(s => s.RestartScan())] };

    public SessionRecord Settle(DateTimeOffset now) =>
        Revise() with { Will = null, DisconnectedAt = DisconnectedAt ?? now };

    /// <summary>Returns the same record with the next version that any node may write.</summary>
    public SessionRecord Revise() =>
        this with { IsSettled = true, Writes = IsSettled ? Writes + 1 : Writes };

    /// <summary>For how long the client has certainly been away; null while it is connected.
    /// </summary>
    private TimeSpan? AbsenceAt(DateTimeOffset now) =>
        DisconnectedAt > now || (IsUndated && !UnsetClocks.Show(now))
            ? TimeSpan.Zero
            : now - DisconnectedAt;
}
