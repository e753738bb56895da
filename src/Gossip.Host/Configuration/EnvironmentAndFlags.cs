using System.Text.RegularExpressions;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Configuration;

/// <summary>
/// Reads settings from environment variables and flags. Their values are taken literally, so that
/// they need no quotes of their own.
/// </summary>
internal static partial class EnvironmentAndFlags
{
    private const string Prefix = "GOSSIP_";

    // Variables that configure commands, and secrets, which are not settings.
    private static readonly string[] NotSettings =
    [
        EnvironmentNames.Api, EnvironmentNames.Token, EnvironmentNames.TokenFile,
        EnvironmentNames.Authority, EnvironmentNames.Passphrase, EnvironmentNames.Config,
        EnvironmentNames.Database,
    ];

    public static HoconNode.Object OfFlags(IEnumerable<Flag> flags)
    {
        var layer = new HoconNode.Object(new(new("flags", false), 1, 1));
        foreach (var flag in flags)
        {
            Assign(layer, Schema.ByPath[flag.Path], flag.Values, $"flag {flag.Name}");
        }

        return layer;
    }

    /// <summary>Settings from GOSSIP_ variables; an unknown one is an error.</summary>
    public static HoconNode.Object OfEnvironment(
        IReadOnlyDictionary<string, string> environment, Action<HoconException> report)
    {
        var layer = new HoconNode.Object(new(new("environment", false), 1, 1));
        foreach (var (name, value) in environment.OrderBy(v => v.Key, StringComparer.Ordinal))
        {
            if (!name.StartsWith(Prefix, StringComparison.Ordinal) || NotSettings.Contains(name))
            {
                continue;
            }

            if (Keys.FirstOrDefault(key => key.Variable == name) is { } key)
            {
                Assign(layer, key, key.IsList ? SettingType.Split(value) : [value], Name(name));
            }
            else if (!OfService().IsMatch($"{name}={value}"))
            {
                var meant = SpellingSuggestions.DidYouMean(name, Keys.Select(k => k.Variable));
                report(new(new(new(Name(name), false), 1, 1),
                    $"This variable does not match any setting.{meant} To list all settings, run "
                    + "gossip config reference."));
            }
        }

        return layer;
    }

    /// <summary>
    /// Matches the variables that Kubernetes sets in every container for a service called gossip or
    /// gossip-api. GOSSIP_PORT=7700 does not match: it was meant as a setting.
    /// </summary>
    [GeneratedRegex(
        @"^GOSSIP(_\w+)?_(SERVICE_(HOST|PORT(_\w+)?)|PORT_\d+_\w+|PORT(?==\w+://))=")]
    private static partial Regex OfService();

    /// <summary>All but gossip.api: GOSSIP_API tells commands where a node is.</summary>
    private static IEnumerable<SettingKey> Keys =>
        Schema.Keys.Where(key => !NotSettings.Contains(key.Variable));

    private static string Name(string variable) => $"environment variable {variable}";

    private static void Assign(
        HoconNode.Object layer, SettingKey key, IReadOnlyList<string> values, string origin)
    {
        var location = new SourceLocation(new(origin, false), 1, 1);
        HoconNode value;
        if (key.IsList)
        {
            // A topic can be called none.
            var elements = values is ["none"] && !key.Accepts("none") ? [] : values;
            var list = new HoconNode.List(location);
            list.Elements.AddRange(elements.Select(text => Text(text, location)));
            value = list;
        }
        else
        {
            value = key.IsNullable && values is ["none"]
                ? new HoconNode.Literal("null", LiteralKind.Null, location)
                : Text(values[^1], location);
        }

        layer.Assign(key.Path.Split('.'), new(location, value, false));
    }

    private static HoconNode.Literal Text(string text, SourceLocation location) =>
        new(text, LiteralKind.Text, location);
}
