namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Lists and manages the MQTT clients of all nodes. <c>MqttListener</c> implements it. It is in
/// this package so that the HTTP API can offer it without depending on Gossip.Mqtt.
/// </summary>
/// <remarks>
/// Client ids are separate for each user. The parameter <c>user</c> can be null if only one user
/// has the id. It is empty for an anonymous client.
/// </remarks>
internal interface IMqttClientAdministration
{
    /// <summary>The topic that holds the listener's messages.</summary>
    string Topic { get; }

    /// <summary>The topic that holds the sessions. Lists of topics treat it as internal.</summary>
    string ClientsTopic { get; }

    /// <summary>
    /// Returns a page of the connected clients and the absent persistent sessions, ordered by id
    /// and user. It answers from this node's memory.
    /// </summary>
    /// <exception cref="GossipException">cursor-invalid, stopped.</exception>
    MqttClientPage ListClients(MqttClientQuery? query = null);

    /// <summary>Returns a client with its subscriptions.</summary>
    /// <exception cref="GossipException">
    /// mqtt-client-unknown, mqtt-client-ambiguous, stopped.
    /// </exception>
    MqttClientInfo GetClient(string id, string? user = null);

    /// <summary>
    /// Closes a client's connection at any node, and waits until that node has done so. A
    /// persistent session remains, and the client can connect again. The will is published at once,
    /// or after its delay unless the client has returned by then.
    /// </summary>
    /// <exception cref="GossipException">
    /// mqtt-client-unknown, mqtt-client-ambiguous, mqtt-node-unreachable, not-caught-up, store-…,
    /// stopped.
    /// </exception>
    Task<MqttClientResult> DisconnectClientAsync(
        string id, string? user = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Disconnects a client, and deletes its session with its subscriptions and waiting messages.
    /// </summary>
    /// <exception cref="GossipException">
    /// mqtt-client-unknown, mqtt-client-ambiguous, mqtt-node-unreachable, not-caught-up, store-…,
    /// stopped.
    /// </exception>
    Task<MqttClientResult> DeleteSessionAsync(
        string id, string? user = null, CancellationToken cancellationToken = default);
}
