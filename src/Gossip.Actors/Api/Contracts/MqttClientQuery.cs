namespace Gossip.Actors;

/// <summary>Selects a page of MQTT clients.</summary>
public sealed record MqttClientQuery
{
    /// <summary>Only clients whose id, user or address contains this text, ignoring case.</summary>
    public string? Search { get; init; }

    /// <summary>Only the clients of this user. An empty name selects anonymous clients.</summary>
    public string? User { get; init; }

    /// <summary>Only clients in this state.</summary>
    public MqttClientState? State { get; init; }

    /// <summary>The <see cref="MqttClientPage.Next"/> of the previous page.</summary>
    public string? After { get; init; }

    /// <summary>The most clients to return. It must be at least 1, and the default is 100.
    /// </summary>
    public int Limit { get; init; } = 100;
}

/// <summary>A page of MQTT clients.</summary>
/// <param name="Clients">The clients, ordered by id and user.</param>
/// <param name="Total">The number of matching clients on all pages, as of the first page.</param>
/// <param name="Next">Where the next page begins, or null if this is the last one.</param>
public sealed record MqttClientPage(IReadOnlyList<MqttClientInfo> Clients, int Total, string? Next);
