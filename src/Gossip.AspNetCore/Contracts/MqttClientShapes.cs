using Gossip.Actors;

namespace Gossip.AspNetCore.Contracts;

/// <summary>An <see cref="MqttClientInfo"/>. Since is in Unix milliseconds.</summary>
internal sealed record MqttClientShape(
    string Id, string User, string State, string? Node, string? NodeName, string? Address,
    long Since, int? SubscriptionCount, int? Waiting, bool MayHaveMoreWaiting,
    string? ProtocolVersion, long? KeepAliveSeconds, string? WillName, long SessionExpirySeconds)
{
    public static MqttClientShape Of(MqttClientInfo client) => new(
        client.Id, client.User, ApiJson.NameOf(client.State), client.Node, client.NodeName,
        client.Address, client.Since.ToUnixTimeMilliseconds(), client.SubscriptionCount,
        client.Waiting, client.MayHaveMoreWaiting, client.ProtocolVersion,
        (long?)client.KeepAlive?.TotalSeconds, client.WillName,
        (long)client.SessionExpiry.TotalSeconds);
}

/// <summary>Total counts all pages. Next is where the following page begins, or null.</summary>
internal sealed record MqttClientPageShape(MqttClientShape[] Clients, int Total, string? Next);

internal sealed record MqttSubscriptionShape(string Filter, int Qos);

internal sealed record MqttClientDetailsShape(
    MqttClientShape Client, MqttSubscriptionShape[] Subscriptions);

/// <summary>An <see cref="MqttClientResult"/>.</summary>
internal sealed record MqttClientResultShape(
    string Id, string User, bool WasConnected, bool ReachedAllNodes);
