namespace Gossip.Actors;

/// <summary>The result of disconnecting an MQTT client, or of deleting its session.</summary>
/// <param name="Id">The client id.</param>
/// <param name="User">The authenticated name. It is empty for an anonymous client.</param>
/// <param name="WasConnected">Whether the client had a connection, which is now closed.</param>
/// <param name="ReachedAllNodes">
/// False if a node with a listener is unreachable. The client can have a connection there that this
/// node does not know of.
/// </param>
public sealed record MqttClientResult(
    string Id, string User, bool WasConnected, bool ReachedAllNodes);
