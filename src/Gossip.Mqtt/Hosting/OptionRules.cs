using Gossip.Actors.Protocol;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt.Hosting;

/// <summary>Finds the problems of a listener's options.</summary>
internal static class OptionRules
{
    public static IEnumerable<string> Check(MqttOptions o) => new[]
    {
        Require(o.Listen.Count > 0, "Listen must have an address."),
        Require(o.Topic != o.ClientsTopic, "Topic and ClientsTopic must differ."),
        Require(!IsInMemory(o.Topic), "Topic cannot be a memory topic. Use MemoryFilters."),
        Require(!IsInMemory(o.ClientsTopic), "ClientsTopic cannot be a memory topic."),
        Require(
            o.MemoryTopic is null || IsInMemory(o.MemoryTopic),
            $"MemoryTopic must begin with '{TopicName.MemoryPrefix}'."),
        Require(
            o.MemoryFilters.All(IsMemoryFilter),
            "MemoryFilters must be MQTT filters, without $share."),
        Require(
            o.RequestTopics.All(RequestRoutes.IsTopic), "RequestTopics must be names of topics."),
        Require(
            RequestRoutes.AreDistinct(o.RequestTopics, o.Topic),
            "RequestTopics must differ from each other and from Topic, also without their owners."),
        Require(Enum.IsDefined(o.Acks), "Acks must be local, available or always."),
        Require(Enum.IsDefined(o.PartitionBy), "PartitionBy must be name, client or none."),
        Require(
            Enum.IsDefined(o.ClientCertificate),
            "ClientCertificate must be none, required, name or subject."),
        Require(o.Keep > TimeSpan.Zero, "Keep must be positive."),
        Require(o.KeepBytes > 0, "KeepBytes must be positive."),
        Range(nameof(o.MaxQueueBytes), o.MaxQueueBytes, 1024, 240 * 1024),
        Require(o.MaxConnections > 0, "MaxConnections must be positive."),
        Range(nameof(o.MaxPayloadBytes), o.MaxPayloadBytes, 1, 1 << 20),
        Range(nameof(o.MaxNameBytes), o.MaxNameBytes, 1, MqttNames.KeyBytesMax),
        Range(nameof(o.MaxSubscriptions), o.MaxSubscriptions, 0, 10_000),
        Range(nameof(o.MaxSharedSubscriptions), o.MaxSharedSubscriptions, 0, 1024),
        Seconds(nameof(o.MaxSessionExpiry), o.MaxSessionExpiry, 1, int.MaxValue),
        Seconds(nameof(o.MaxKeepAlive), o.MaxKeepAlive, 1, ushort.MaxValue),
        Seconds(nameof(o.ConnectTimeout), o.ConnectTimeout, 0.1, 3600),
        Seconds(nameof(o.NodeTimeout), o.NodeTimeout, 1, 3600),
        Seconds(nameof(o.HandoverTimeout), o.HandoverTimeout, 0.1, 3600),
        Seconds(nameof(o.StartTimeout), o.StartTimeout, 0, 3600),
        Seconds(nameof(o.SharedAckTimeout), o.SharedAckTimeout, 1, 3600),
    }.Concat(o.Listen.SelectMany(address => CheckAddress(address, o))).OfType<string>();

    public static bool IsInMemory(string? topic) =>
        topic.AsSpan().TrimStart().StartsWith(TopicName.MemoryPrefix);

    public static bool IsMemoryFilter(string filter) =>
        TopicFilter.IsValid(filter) && !TopicFilter.IsShared(filter);

    private static string?[] CheckAddress(string text, MqttOptions options)
    {
        if (ListenAddress.TryParse(text) is not { } address)
        {
            return
            [
                $"The address '{text}' in Listen must be IP:PORT, optionally after mqtt://, "
                + $"mqtts://, ws:// or wss://. {AddressQuery.Help}.",
            ];
        }

        var isLocal = address.IsLoopback;
        var access = AddressAccess.Of(address, options);
        return
        [
            Require(!address.HasTls || options.Tls is not null, $"The address {text} needs Tls."),
            Require(
                isLocal || address.HasTls || options.AllowPlaintext,
                $"Other machines can reach {text}, so use mqtts:// or wss://, or set "
                + "AllowPlaintext."),
            Require(
                isLocal || options.Authenticate is not null || access.DecidesWhoConnects,
                $"Other machines can reach {text}, so set Authenticate or AllowAnonymous, or use "
                + "PasswordFile or ClientCertificate."),
            Require(
                address.HasTls || !access.NeedsCertificate,
                $"The address {text} has no TLS, so it cannot ask for client certificates."),
            Require(
                !access.NeedsCertificate || access.Authority is not null,
                $"The address {text} asks for client certificates, so set ClientAuthority."),
        ];
    }

    private static string? Range(string name, int value, int min, int max) =>
        Require(value >= min && value <= max, $"{name} must be from {min} to {max}.");

    private static string? Seconds(string name, TimeSpan? value, double min, double max) => Require(
        value is not { TotalSeconds: var seconds } || (seconds >= min && seconds <= max),
        $"{name} must be from {min} to {max} seconds.");

    private static string? Require(bool isMet, string rule) => isMet ? null : rule;
}
