using System.Text.Json.Serialization;

namespace Gossip.Host.Contracts;

/// <summary>JSON output for a token; the token itself only when it is created.</summary>
internal sealed record TokenShape(
    string Name, string[] Scopes,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Token,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string[]? Topics,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] MqttRightsShape? Mqtt);

internal sealed record MqttRightsShape(
    string[] Publish, string[] Subscribe, string[] DenyPublish, string[] DenySubscribe);

internal sealed record TokensShape(TokenShape[] Tokens);
