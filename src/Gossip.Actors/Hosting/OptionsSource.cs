using Akka.Configuration;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>
/// The options of a hosted node and where they came from. It finds the settings that the
/// application has made elsewhere, which the node would otherwise ignore silently.
/// </summary>
internal sealed class OptionsSource
{
    private readonly BoundOptions _bound;
    private readonly SettingNode? _section;
    private readonly bool _isHocon;

    private OptionsSource(BoundOptions bound, SettingNode? section, bool isHocon) =>
        (_bound, _section, _isHocon) = (bound, section, isHocon);

    public GossipOptions Options => _bound.Options;

    /// <exception cref="GossipException">options-invalid.</exception>
    public static OptionsSource Of(GossipOptions options, GossipBuilder builder) =>
        builder.Defaults is null
            ? new(new(options, []), null, isHocon: false)
            : throw new GossipException(
                "options-invalid",
                "WithDefaults has no effect on a node that is given its GossipOptions directly. "
                + "Write GossipOptions.HighThroughput with { … } instead, for example.");

    /// <exception cref="GossipException">options-invalid.</exception>
    public static OptionsSource Of(IConfiguration configuration, GossipBuilder builder) =>
        Bind(SettingNode.Of(configuration), isHocon: false, builder);

    /// <exception cref="GossipException">options-invalid.</exception>
    public static OptionsSource Of(Config hocon, GossipBuilder builder) =>
        Bind(SettingNode.Of(hocon), isHocon: true, builder);

    /// <summary>Returns one of several sources that agree, preferably one with a section.</summary>
    /// <exception cref="GossipException">options-invalid.</exception>
    public static OptionsSource Combine(OptionsSource[] all)
    {
        var used = Array.Find(all, source => source._section is not null) ?? all[0];
        SharedRegistration.ThrowIfConflicting("AddGossip", all.Where(other => other != used)
            .SelectMany(other => OptionsBinder.FindDifferences(used.Options, other.Options).Concat(
                other._section is null || MqttOf(other).SetEquals(MqttOf(used)) ? [] : ["Mqtt"])));
        return used;

        static HashSet<(string, string?)> MqttOf(OptionsSource source) =>
        [
            .. from section in source._section!.Children.Where(OptionsBinder.IsMqtt)
               from leaf in section.Leaves()
               select (OptionsBinder.Normalize(leaf.Path[section.Path.Length..]), leaf.Value),
        ];
    }

    /// <summary>
    /// Passes the section for MQTT to its package, and returns warnings about settings that have no
    /// effect.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="hocon">The configuration of the application's actor system, if any.</param>
    /// <exception cref="GossipException">
    /// options-invalid: a section, or a variable that protects data, would be ignored, or the
    /// section for MQTT is invalid.
    /// </exception>
    public List<string> Review(IServiceProvider services, Config? hocon)
    {
        if (Options.IsStandIn)
        {
            return [];
        }

        List<string> warnings = [.. _bound.Warnings];
        var final = SettingNode.Of(hocon ?? Config.Empty);
        if (_isHocon && !final.Leaves().ToHashSet().SetEquals(_section!.Leaves()))
        {
            throw new GossipException(
                "options-invalid",
                "The HOCON section gossip { … } was changed after WithGossip had read it. Call "
                + "AddHocon before WithGossip.");
        }

        if (!_isHocon && final.Children.Count > 0)
        {
            throw new GossipException(
                "options-invalid",
                "The HOCON section gossip { … } would be ignored, because WithGossip was given "
                + "other options. Call WithGossip without options, or remove the section.");
        }

        if (_section is { Path.Length: > 0 } && !_isHocon
            && services.GetService<IConfiguration>() is { } configuration)
        {
            warnings.AddRange(OptionKeys.All
                .Select(key => ReviewVariable(key, _section.Path, configuration))
                .OfType<string>());
        }

        warnings.AddRange(ReadMqtt(services));
        return warnings;
    }

    private static OptionsSource Bind(SettingNode section, bool isHocon, GossipBuilder builder) =>
        new(OptionsBinder.Bind(section, isHocon, builder.Defaults), section, isHocon);

    /// <summary>Returns a warning if the command's variable for a key is set and not followed.
    /// </summary>
    private string? ReviewVariable(OptionKey key, string section, IConfiguration configuration)
    {
        var variable = OptionKey.VariableOf(key.Name);
        var own = $"{section}:{OptionsBinder.DotNetName(key.Name)}";
        if (configuration[variable] is not { } value || value == configuration[own]
            || Agrees(key, value))
        {
            return null;
        }

        var text = $"{variable} is read only by the gossip command. For this application, set "
            + $"{own.Replace(":", "__", StringComparison.Ordinal)} instead.";
        return OptionKeys.GuardsData(key.Name)
            ? throw new GossipException("options-invalid", text)
            : text;
    }

    /// <summary>Whether the command would read the text as the value that the node uses.</summary>
    private bool Agrees(OptionKey key, string text)
    {
        var (type, used) = (key.Type, new SettingProperty<GossipOptions>(key.Name).Get(Options));
        string[] parts = text is "none" or "" ? [] : type.IsList ? SettingType.Split(text) : [text];
        if (!parts.All(type.Accepts))
        {
            return false;
        }

        var values = parts.Select(type.Parse);
        var isPath = key.Name.Split('-')[^1] is "directory" or "file";
        return (type.ToList?.Invoke(values) ?? values.SingleOrDefault(), used) switch
        {
            (null, _) or (_, null) => parts is [] && used is null,
            (string named, string own) when isPath =>
                Path.GetFullPath(named) == Path.GetFullPath(own),
            var (named, own) => type.Show(named) == type.Show(own),
        };
    }

    private IEnumerable<string> ReadMqtt(IServiceProvider services)
    {
        var reader = services.GetService<PackageSection>();
        if (_section is null || (_isHocon && !_section.Children.Any(OptionsBinder.IsMqtt)))
        {
            return reader is not null
                && services.GetService<IConfiguration>()?.GetSection("Gossip:Mqtt").Exists() == true
                ? throw new GossipException(
                    "options-invalid",
                    "The section Gossip:Mqtt would be ignored, because the node's options come "
                    + "from elsewhere. Pass the section Gossip to AddGossip or WithGossip, or "
                    + "remove Gossip:Mqtt.")
                : [];
        }

        return _section.Children.Where(OptionsBinder.IsMqtt).SelectMany(section =>
            reader?.Read(section, _isHocon) ?? throw new GossipException(
                "options-invalid",
                $"Nothing reads the section {section.Path}. Add the package Gossip.Mqtt and call "
                + "AddGossipMqtt() without MqttOptions, or remove the section. To combine it with "
                + "code, call AddGossipMqtt((services, options) => options with { … })."));
    }
}
