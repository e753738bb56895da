using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt;

/// <summary>
/// The MQTT names that match an allowed filter and no denied one. A filter can contain
/// <c>{name}</c> and <c>{client-id}</c>. Here, wildcards also match names that begin with $.
/// </summary>
public sealed record MqttRights
{
    /// <summary>Allows every name.</summary>
    public static MqttRights All { get; } = new();

    /// <summary>Allows no name.</summary>
    public static MqttRights None { get; } = new() { Allow = [] };

    /// <summary>The allowed filters. The default is <c>#</c>.</summary>
    public IReadOnlyList<string> Allow { get; init; } = ["#"];

    /// <summary>The denied filters, which take precedence.</summary>
    public IReadOnlyList<string> Deny { get; init; } = [];

    /// <summary>Checks a filter. A client whose rights have an invalid one is refused.</summary>
    public static bool IsValidFilter(string filter) => TopicFilter.IsValid(filter);
}
