using System.Collections;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Host.Configuration.Hocon;
using Gossip.Host.Output;
using Gossip.Mqtt.Transport;

namespace Gossip.Host.Configuration;

/// <summary>
/// Builds a node's configuration from layers. Each overrides those before it: reference.conf, the
/// role's defaults, the file, the environment, the flags.
/// </summary>
internal static class ConfigurationLayers
{
    private const string ReferenceFile = "reference.conf";
    private const string MqttListen = "gossip.mqtt.listen";

    private static readonly HoconSource ReferenceSource = new(ReferenceFile, false);

    /// <summary>Text of reference.conf: every key with its default and its reason.</summary>
    public static string Reference { get; } = ReadReference();

    /// <summary>Environment variables of this process.</summary>
    public static IReadOnlyDictionary<string, string> Environment =>
        System.Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(
            variable => (string)variable.Key, variable => (string?)variable.Value ?? "",
            StringComparer.Ordinal);

    /// <exception cref="CommandException">The file cannot be read.</exception>
    public static ConfigurationResult Read(
        NodeRole role, string? file, IReadOnlyDictionary<string, string> environment,
        IEnumerable<Flag> flags)
    {
        var reader = new HoconReader(OpenResource);
        var root = reader.ReadText(ReferenceSource, Reference);
        root.AssignAll(reader.ReadText(new(role.LayerName, false), role.Layer));
        var own = file is null ? null : ReadFile(reader, file);

        // What a file with syntax errors seems to set, or to lack, would mislead.
        string[] notes =
            own is null || reader.Errors.Count > 0 ? [] : [.. Notes(own, file!, reader)];
        root.AssignAll(own ?? new(new(ReferenceSource, 1, 1)));
        var addresses = MqttAddressesIn(root, environment);
        root.AssignAll(EnvironmentAndFlags.OfEnvironment(environment, reader.Add));
        addresses.AddRange(MqttAddressesIn(root, environment));
        root.AssignAll(EnvironmentAndFlags.OfFlags(flags));
        var result = Effective(root, reader, environment);
        return result with
        {
            Errors = result.Errors.Count > 0 ? result.Errors : FindDroppedRules(result, addresses),
            Notes = [.. notes, .. result.Notes],
            Missing = reader.Missing,
        };
    }

    /// <summary>Resolves and binds a configuration; includes the reader's errors.</summary>
    internal static ConfigurationResult Effective(
        HoconNode.Object root, HoconReader reader, IReadOnlyDictionary<string, string> environment)
    {
        var gossip = Resolver.Resolve(
            root, ["gossip"], name => environment.GetValueOrDefault(name), reader.Add);
        var applied = new SettingsBinder(reader.Add);
        applied.Apply(gossip);
        var settings = applied.Settings;
        return new(
            settings with { Akka = AkkaOf(root, reader, environment) },
            applied.Origins, InOrder(reader.Errors), applied.Notes);
    }

    /// <summary>Errors are left to the binding of the value that counts.</summary>
    private static List<ListenAddress> MqttAddressesIn(
        HoconNode.Object root, IReadOnlyDictionary<string, string> environment)
    {
        var field = Resolver.Resolve(
            root, MqttListen.Split('.'), name => environment.GetValueOrDefault(name), _ => { });
        try
        {
            return field is null
                ? []
                : [.. Schema.ByPath[MqttListen].Set(new(new(), ""), field.Value).Mqtt.Listen];
        }
        catch (HoconException)
        {
            return [];
        }
    }

    private static HoconException[] FindDroppedRules(
        ConfigurationResult result, List<ListenAddress> replaced) =>
        result.Settings.Mqtt.FindDropped(replaced, result.Settings.Http.Tokens is not null)
            is { } dropped
            ? [new(result.Origins[MqttListen],
                $"{MqttListen}: this replaces the address {dropped.Location}, and would drop its "
                + $"rules for access. Append its query '{dropped.Query}' to the new address, or "
                + "change mqtt.listen in the configuration file instead.")]
            : [];

    /// <summary>The akka section as JSON. Akka.NET ignores keys that it does not know.</summary>
    private static string AkkaOf(
        HoconNode.Object root, HoconReader reader, IReadOnlyDictionary<string, string> environment)
    {
        var akka = Resolver.Resolve(
            root, ["akka"], name => environment.GetValueOrDefault(name), reader.Add);
        AkkaLogLevels.Check(akka, reader.Add);
        if (akka is null)
        {
            return "";
        }

        var json = new JsonObject { ["akka"] = akka.Value.ToJson() }.ToJsonString();
        try
        {
            AkkaSettings.RefusalsOf(json).ToList()
                .ForEach(refusal => reader.Add(new(akka.Location, $"{refusal}.")));
        }
        catch (GossipException e)
        {
            reader.Add(new(akka.Location, e.Message));
        }

        return json;
    }

    /// <summary>Sorts errors by file as read, then by line; those outside files last.</summary>
    private static HoconException[] InOrder(IEnumerable<HoconException> errors) =>
    [
        .. errors.GroupBy(error => error.Location.Source)
            .OrderByDescending(source => source.Key.HasLines)
            .SelectMany(file => file
                .OrderBy(error => error.Location.Line).ThenBy(error => error.Location.Column)),
    ];

    private static HoconNode.Object ReadFile(HoconReader reader, string file) =>
        Directory.Exists(file)
            ? throw CommandException.Usage(
                $"'{file}' is a directory. Specify a configuration file.")
            : CommandException.Reading(() => reader.ReadFile(file));

    /// <summary>
    /// Warns of a file without gossip, and of ignored, probably misspelt roots. It refuses those
    /// that protect data, unless they can belong to another program.
    /// </summary>
    private static IEnumerable<string> Notes(HoconNode.Object own, string file, HoconReader reader)
    {
        var hasSection = own.Fields.ContainsKey("gossip");
        if (!hasSection)
        {
            yield return $"{file} sets nothing under gossip {{ … }}.";
        }

        var words = Schema.Keys.SelectMany(key => key.Path.Split('.')).ToHashSet();
        var substituted = own.SubstitutedRoots().ToHashSet();
        foreach (var (name, assigned) in own.Fields.Where(
            field => field.Key is not ("gossip" or "akka") && !substituted.Contains(field.Key)))
        {
            var isKey = words.Contains(name);
            if (!isKey && SpellingSuggestions.Nearest(name, ["gossip"]) is null)
            {
                continue;
            }

            var note = $"'{name}' is ignored, like everything outside gossip and akka. Did you "
                + $"mean '{(isKey ? $"gossip {{ {name} … }}" : "gossip")}'?";
            if ((!isKey || OptionKeys.GuardsData(name))
                && (!hasSection || (isKey && name.Contains('-', StringComparison.Ordinal))))
            {
                reader.Add(new(assigned[0].KeyPlace, note));
            }
            else
            {
                yield return $"{assigned[0].KeyPlace}: {note}";
            }
        }
    }

    internal static Stream? OpenResource(string name) =>
        typeof(ConfigurationLayers).Assembly.GetManifestResourceStream(name);

    private static string ReadReference()
    {
        using var reader = new StreamReader(OpenResource(ReferenceFile)!);
        return reader.ReadToEnd();
    }
}
