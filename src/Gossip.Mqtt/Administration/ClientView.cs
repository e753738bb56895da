using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Upkeep;

namespace Gossip.Mqtt.Administration;

/// <summary>
/// Describes clients for operators. It remembers which nodes are reachable, so use an instance for
/// one call only.
/// </summary>
internal sealed class ClientView(
    ListenerContext context, OfflineQueues queues, ListenerRoster roster, ListenerSilence silence)
{
    /// <summary>The connection to a node that hangs can stay open for longer than this.</summary>
    private const int MissedHeartbeatsMax = 3;

    private readonly Dictionary<long, bool> _isReachable = [];

    private string Self => field ??= context.Node.Did.ToString();

    private ILookup<string?, string?> NodeNames => field ??= context.Node.Peers()
        .Select(peer => (peer.Did, peer.Name))
        .Append((Did: Self, context.Node.Status().Name))
        .Where(node => node.Did is not null && node.Name is not null)
        .ToLookup(node => node.Did, node => node.Name);

    public MqttClientState StateOf(KnownClient client) =>
        client.Record.DisconnectedAt is not null ? MqttClientState.Absent
        : IsReachable(client.Record) ? MqttClientState.Connected
        : MqttClientState.Unreachable;

    public MqttClientInfo Describe(KnownClient client, bool withSubscriptions)
    {
        var (record, session) = client;
        var (state, details) = (StateOf(client), record.Details);
        var waiting = CountWaiting(client, state);

        // A settled record was written by whichever node noticed that the connection was gone.
        var node = session is not null ? Self : record.IsSettled ? null : record.Author;
        var all = session?.State.Subscriptions.All
            ?? (record.IsPersistent ? record.Subscriptions : null);
        var shown = withSubscriptions ? all ?? details?.Excerpt ?? [] : [];
        return new()
        {
            Id = record.Client.Id,
            User = record.Client.Name,
            State = state,
            Node = node,
            NodeName = NodeNames[node].FirstOrDefault(),
            Address = details?.Address is { Length: > 0 } address ? address : null,
            Since = record.DisconnectedAt
                ?? (DateTimeOffset.UnixEpoch + TimeSpan.FromMicroseconds(record.Connection)),
            SubscriptionCount = all?.Length ?? details?.SubscriptionCount,
            Waiting = waiting is { Messages: 0, MayHaveMore: true } ? null : waiting?.Messages,
            MayHaveMoreWaiting = waiting?.MayHaveMore ?? true,
            ProtocolVersion = VersionOf(details?.ProtocolLevel),
            KeepAlive = details?.KeepAlive,
            WillName = record.Will?.Name,
            SessionExpiry = record.Expiry,
            Subscriptions = [.. shown.Select(s => new MqttSubscriptionInfo(s.Filter, s.Qos))],
        };
    }

    private static string? VersionOf(byte? protocolLevel) => protocolLevel switch
    {
        3 => "3.1",
        4 => "3.1.1",
        5 => "5",
        _ => null,
    };

    private WaitingCount? CountWaiting(KnownClient client, MqttClientState state)
    {
        if (client.Session is { } session)
        {
            using var scope = session.Gate.EnterScope();
            return session.State.Waiting;
        }

        return state switch
        {
            MqttClientState.Connected => client.Record.Details?.Waiting,
            MqttClientState.Absent => queues.CountWaiting(client.Record),
            _ => null,
        };
    }

    private bool IsReachable(SessionRecord record)
    {
        var listener = record.Listener;
        if (!_isReachable.TryGetValue(listener, out var isReachable))
        {
            isReachable = listener == context.Id || (IsLinked(record) && !IsSilent(listener));
            _isReachable[listener] = isReachable;
        }

        return isReachable;
    }

    private bool IsSilent(long listener) =>
        silence.Of(listener) > MissedHeartbeatsMax * context.Options.HeartbeatInterval;

    private bool IsLinked(SessionRecord record) =>
        roster.FindConnected(record.Listener).Contains(record.Listener);
}
