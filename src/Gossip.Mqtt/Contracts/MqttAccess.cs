using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt;

/// <summary>Who a client is, and what it may do.</summary>
/// <param name="Name">
/// The name of the user or device, or empty for an anonymous client. Client ids are separate for
/// each name, so nobody can take over another's session.
/// </param>
public sealed record MqttAccess(string Name)
{
    /// <summary>The names under which the client may publish, including its will.</summary>
    public MqttRights Publish { get; init; } = MqttRights.All;

    /// <summary>The names whose messages the client may receive.</summary>
    public MqttRights Subscribe { get; init; } = MqttRights.All;

    /// <summary>Canceling it closes the connection and discards its will.</summary>
    public CancellationToken Revoked { get; init; }

    /// <summary>Returns the client's present rights in an ACL file, which limit it too.</summary>
    internal Func<ClientAcl>? Acl { get; init; }
}
