using System.Text.Json.Serialization;

namespace Gossip.Host.Contracts;

internal sealed record SettingShape(string Key, string Value, string Origin, string Expected);

internal sealed record MistakeShape(string Source, int? Line, int? Column, string Message);

/// <summary>JSON output of <c>gossip check</c> and <c>gossip config show</c>.</summary>
internal sealed record ConfigShape(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? File,
    bool Valid, SettingShape[] Settings, MistakeShape[] Errors, string[] Notes);
