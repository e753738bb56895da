using Gossip.Actors.Api.Options.Keys;
using Gossip.AspNetCore.Api;
using Gossip.Mqtt;
using static Gossip.Actors.Api.Options.Keys.SettingTypes;

namespace Gossip.Host.Configuration;

/// <summary>Types of the settings that only the gossip command has.</summary>
internal static class HostSettingTypes
{
    public static readonly SettingType Level = OneOf(
        "trace, debug, info, warn or error",
        ("trace", LogLevel.Trace), ("debug", LogLevel.Debug),
        ("info information", LogLevel.Information), ("warn warning", LogLevel.Warning),
        ("error", LogLevel.Error));

    public static readonly SettingType OwnAddress = Of<string>(
        "an address of this machine \"127.0.0.1:PORT\", port 0 to 65535",
        text => ApiAddress.Parse(text, out var reason) is null ? throw Refused(reason) : text,
        Quote);

    public static readonly SettingType Collector = Of<string>(
        "a URL \"http://HOST:4317\"",
        text => Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url.Scheme is "http" or "https" ? text : null,
        Quote);

    public static readonly SettingType HostName = Of<string>(
        "a name \"node.example.org\", or an address without a port",
        text => Uri.CheckHostName(text.StartsWith("*.", StringComparison.Ordinal)
            ? text[2..]
            : text) == UriHostNameType.Unknown ? null : text,
        Quote);

    public static readonly SettingType PageOrigin = Of<string>(
        "an origin \"https://HOST\" or \"http://HOST:PORT\", without a path",
        text => WebOrigin.Parse(text) is null ? null : text,
        Quote);

    public static readonly SettingType MqttFilter = Of<string>(
        "an MQTT filter, such as \"sensors/+/#\"",
        text => MqttRights.IsValidFilter(text) ? text : null,
        Quote);

    public static readonly SettingType Actor = Of<TopicActorReference>(
        $"a topic actor \"{TopicActorReference.Form}\"",
        text => TopicActorReference.Parse(text, out var reason) ?? throw Refused(reason),
        actor => Quote($"{actor}"));
}
