using System.Collections.Frozen;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Mqtt.Hosting;
using static Gossip.Actors.Api.Options.Keys.OptionKeys;
using static Gossip.Actors.Api.Options.Keys.SettingTypes;
using static Gossip.Host.Configuration.HostSettingTypes;

namespace Gossip.Host.Configuration;

/// <summary>
/// All configuration keys: <see cref="OptionKeys"/>, <see cref="ListenerKeys"/> and the command's
/// own. A new one is one line there or here, and one in reference.conf; tests name what is missing.
/// </summary>
internal static class Schema
{
    public static readonly IReadOnlyList<SettingKey> Keys =
    [
        .. OfOptions(isInSection: false),
        new("api", OwnAddress),
        new("actors", ListOf<TopicActorReference>(Actor)),
        new("recurring-messages", ListOf<RecurringSetting>(RecurringSetting.Type)),
        new("log-level", Level),
        new("collector", Collector.OrNull("nothing is exported")),
        .. OfOptions(isInSection: true),
        new("http.certificate", FileName.OrNull("no TLS")),
        new("http.certificate-key", FileName.OrNull("no TLS")),
        new("http.tokens", FileName.OrNull("no tokens, and loopback only")),
        new("http.hosts", ListOf<string>(HostName)),
        new("http.origins", ListOf<string>(PageOrigin)),
        new("http.open-max", Count(1, 64 * KiB)),
        new("http.waiting-max", Count(1, 64 * KiB)),
        new("http.open-per-address-max", Count(1, 64 * KiB)),
        new("http.tls-timeout", Duration("100 ms", "1 h")),
        new("http.head-timeout", Duration("100 ms", "1 h")),
        new("http.keep-alive-timeout", Duration("100 ms", "1 h")),
        new("http.head-bytes-max", Bytes(KiB, MiB)),
        new("http.body-bytes-max", Bytes(KiB, 64 * MiB)),
        new("http.bodies-bytes-max", Bytes(MiB, 1024 * MiB)),
        new("http.rate-bytes-min", Count(1, MiB)),

        // The web server measures once a second: it takes no shorter grace.
        new("http.rate-grace", Duration("2 s", "1 h")),
        new("http.requests-per-second", Count(1, MiB)),
        new("http.requests-burst", Count(1, MiB)),
        .. ListenerKeys.All.Select(setting =>
            new SettingKey($"{MqttSection}.{setting.Key.Name}", setting.Key.Type)),
        new("mqtt.certificate-issuers", FileName.OrNull("only those in mqtt.certificate")),
        new("mqtt.reload-on-sighup", Switch),
        new("mqtt.tls-version", TlsVersions),
        new("mqtt.anonymous.publish", ListOf<string>(MqttFilter)),
        new("mqtt.anonymous.subscribe", ListOf<string>(MqttFilter)),
        new("mqtt.anonymous.deny-publish", ListOf<string>(MqttFilter)),
        new("mqtt.anonymous.deny-subscribe", ListOf<string>(MqttFilter)),
    ];

    public static readonly FrozenDictionary<string, SettingKey> ByPath =
        Keys.ToFrozenDictionary(key => key.Path, StringComparer.Ordinal);

    /// <summary>Paths of the objects that contain keys.</summary>
    public static readonly FrozenSet<string> Sections = Keys
        .Select(key => key.Path[..key.Path.LastIndexOf('.')])
        .Where(section => section != "gossip")
        .ToFrozenSet(StringComparer.Ordinal);

    private static IEnumerable<SettingKey> OfOptions(bool isInSection) => All
        .Where(key => key.Name.Contains('.', StringComparison.Ordinal) == isInSection)
        .Select(key => new SettingKey(key));
}
