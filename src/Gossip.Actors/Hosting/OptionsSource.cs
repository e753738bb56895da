using Akka.Configuration;
using Gossip.Actors.Configuration;
using Gossip.Actors.Packages;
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

    /// <summary>
    /// Passes the section for MQTT to its package, and returns warnings about settings that have no
    /// effect.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="hocon">The configuration of the application's actor system, if any.</param>
    /// <exception cref="GossipException">
    /// options-invalid: HOCON was added too late, or the section for MQTT is invalid or unread.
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
            warnings.Add("The HOCON section gossip { … } is ignored, because WithGossip was given "
                + "other options. To use the section, call WithGossip without options.");
        }

        if (_section is { Path.Length: > 0 } && !_isHocon
            && services.GetService<IConfiguration>() is { } configuration)
        {
            warnings.AddRange(
                from key in OptionKeys.All
                let variable = OptionKey.VariableOf(key.Name)
                where configuration[variable] is not null
                let own = $"{_section.Path}:{OptionsBinder.DotNetName(key.Name)}"
                select $"{variable} is read only by the gossip command. For this application, set "
                    + $"{own.Replace(":", "__", StringComparison.Ordinal)}.");
        }

        warnings.AddRange(ReadMqtt(services));
        return warnings;
    }

    private static OptionsSource Bind(SettingNode section, bool isHocon, GossipBuilder builder) =>
        new(OptionsBinder.Bind(section, isHocon, builder.Defaults), section, isHocon);

    private IEnumerable<string> ReadMqtt(IServiceProvider services)
    {
        var reader = services.GetService<PackageSection>();
        if (_section is null || (_isHocon && !_section.Children.Any(OptionsBinder.IsMqtt)))
        {
            return reader is not null
                && services.GetService<IConfiguration>()?.GetSection("Gossip:Mqtt").Exists() == true
                ? [
                    "The section Gossip:Mqtt is ignored, because the node's options come from "
                    + "elsewhere. To use it, pass the section Gossip to AddGossip or WithGossip.",
                ]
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
