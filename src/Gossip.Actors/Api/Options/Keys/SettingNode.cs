using Akka.Configuration;
using Akka.Configuration.Hocon;
using Microsoft.Extensions.Configuration;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// A section, list or value of an application's configuration, whatever its source. The elements of
/// a list are children with numbers as keys.
/// </summary>
/// <param name="Key">The last part of the path.</param>
/// <param name="Path">The whole path as the application wrote it, for messages.</param>
/// <param name="Value">Its text, or null. In a .NET configuration it can have children too.</param>
/// <param name="Children">Its keys or elements.</param>
internal sealed record SettingNode(
    string Key, string Path, string? Value, IReadOnlyList<SettingNode> Children)
{
    private const string HoconSection = "gossip";

    /// <summary>Reads a section, or the section Gossip if given a whole configuration.</summary>
    public static SettingNode Of(IConfiguration configuration)
    {
        var section = configuration as IConfigurationSection;
        return section is null && configuration.GetSection("Gossip") is var own && own.Exists()
            ? Of(own)
            : new(
                section?.Key ?? "",
                section?.Path ?? "",
                section?.Value,
                [.. configuration.GetChildren().Select(Of)]);
    }

    /// <summary>Reads the section gossip, merged with its fallbacks.</summary>
    public static SettingNode Of(Config hocon) => hocon.HasPath(HoconSection)
        ? Of(HoconSection, HoconSection, hocon.GetValue(HoconSection))
        : new(HoconSection, HoconSection, null, []);

    /// <summary>All values in and below this node, for comparing two configurations.</summary>
    public IEnumerable<(string Path, string? Value)> Leaves() => Children.Count == 0
        ? [(Path, Value)]
        : Children.SelectMany(child => child.Leaves());

    private static SettingNode Of(string key, string path, HoconValue value)
    {
        if (value.IsString())
        {
            return new(key, path, value.GetString(), []);
        }

        var children = value.IsObject()
            ? value.GetObject().Items.Select(item => (item.Key, item.Value))
            : value.GetArray().Select((element, index) => (Key: $"{index}", Value: element));
        return new(
            key, path, null, [.. children.Select(c => Of(c.Key, $"{path}.{c.Key}", c.Value))]);
    }
}
