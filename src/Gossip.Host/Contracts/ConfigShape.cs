using System.Text.Json.Serialization;
using Gossip.Host.Configuration;

namespace Gossip.Host.Commands;

internal sealed record SettingShape(string Key, string Value, string Origin, string Expected);

internal sealed record MistakeShape(string Source, int? Line, int? Column, string Message);

/// <summary>JSON output of <c>gossip check</c> and <c>gossip config show</c>.</summary>
internal sealed record ConfigShape(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? File,
    bool Valid, SettingShape[] Settings, MistakeShape[] Errors, string[] Notes)
{
    public static ConfigShape Of(ConfigurationResult configured, string? file)
    {
        var isValid = configured.Errors.Count == 0;
        return new(
            file,
            isValid,
            [
                .. Schema.Keys.Where(_ => isValid).Select(key => new SettingShape(
                    key.Path, key.Show(configured.Settings),
                    configured.Origins[key.Path].Origin, key.Expected)),
            ],
            [
                .. configured.Errors.Select(error => new MistakeShape(
                    error.Location.Source.Name,
                    error.Location.Source.HasLines ? error.Location.Line : null,
                    error.Location.Source.HasLines ? error.Location.Column : null,
                    error.Message)),
            ],
            [.. configured.Notes, .. configured.Missing]);
    }
}
