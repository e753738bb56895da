using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Transport;
using static Gossip.Actors.Api.Packages.PackageSetting;

namespace Gossip.Mqtt.Hosting;

/// <summary>
/// The keys of <see cref="ListenerSettings"/> and their allowed values, for code, for applications
/// and for the gossip command. A new one is one line here and one in reference.conf. Rules that
/// compare settings are in <see cref="OptionRules"/>.
/// </summary>
internal static class ListenerKeys
{
    private const int KiB = 1024;
    private const int MiB = 1024 * KiB;
    private const string NoCertificate = "no certificate of its own";

    /// <summary>An application has the callbacks of <see cref="MqttOptions"/> instead.</summary>
    public static readonly IReadOnlyList<string> OfCommandOnly =
        ["tls-version", "anonymous", "certificate-issuers", "reload-on-sighup"];

    public static readonly IReadOnlyList<PackageSetting> All =
    [
        List(
            "listen",
            "an address of this machine \"127.0.0.1:PORT\", alone or after mqtts://, ws:// or "
            + "wss://, and optionally before a query such as ?allow-anonymous=false. "
            + AddressQuery.Help,
            ListenAddress.TryParse),
        PackageSetting.File("certificate").OrNull(NoCertificate),
        PackageSetting.File("certificate-key").OrNull(NoCertificate),
        Switch("allow-plaintext"),
        Switch("allow-anonymous"),
        PackageSetting.File("password-file").OrNull("no password file"),
        PackageSetting.File("acl-file").OrNull("no ACL file"),
        Choice<MqttClientCertificate>("client-certificate"),
        PackageSetting.File("client-authority").OrNull("no authority"),
        PackageSetting.File("client-revocations").OrNull("no revocation list"),
        List(
            "origins",
            "an origin \"https://HOST\" or \"http://HOST:PORT\", without a path",
            text => ListenerSettings.OriginIn(text) is null ? null : text),
        Topic("topic"),
        Topic("clients-topic"),
        List(
            "memory-filters",
            "an MQTT filter such as \"sensors/#\", without $share",
            text => TopicFilter.IsValid(text) && !TopicFilter.IsShared(text) ? text : null),
        Topic("memory-topic").OrNull("memory: followed by mqtt.topic"),
        List(
            "request-topics",
            "the name of a topic such as \"stock\"",
            text => RequestRoutes.IsTopic(text) ? text : null),
        Choice<MqttAcks>("acks"),
        Choice<MqttPartitioning>("partition-by"),
        Age("keep", "100 ns", $"{TimeSpan.MaxValue}"),
        Quota("keep-bytes", 1, long.MaxValue),
        Size("queue-bytes-max", KiB, 240 * KiB),
        Count("connections-max", 1, int.MaxValue),
        Size("payload-bytes-max", 1, MiB).OrNull("as sizes.payload-bytes-max"),
        Count("name-bytes-max", 1, MqttNames.KeyBytesMax),
        Count("subscriptions-max", 0, 10_000),
        Count("shared-subscriptions-max", 0, KiB),
        Age("session-expiry-max", "1 s", $"{int.MaxValue} s"),
        Duration("keep-alive-max", "1 s", $"{ushort.MaxValue} s").OrNull("no maximum"),
        Duration("connect-timeout", "100 ms", "1 h"),
        Duration("node-timeout", "1 s", "1 h"),
        Duration("handover-timeout", "100 ms", "1 h"),
        Duration("shared-ack-timeout", "1 s", "1 h"),
        Duration("start-timeout", "0", "1 h"),
        Switch("log-connections"),
    ];
}
