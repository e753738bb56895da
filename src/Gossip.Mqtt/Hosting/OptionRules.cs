using Gossip.Actors.Protocol;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt.Hosting;

/// <summary>
/// Finds the settings of a listener that conflict, for code and for the gossip command.
/// <see cref="ListenerKeys"/> has the values that each setting allows by itself.
/// </summary>
/// <param name="nameOf">Writes a key as the reader of the message would set it.</param>
/// <param name="hasTls">Whether there is a certificate. Messages use the key <c>tls</c>.</param>
/// <param name="hasTokens">Whether there are tokens. Messages use <c>authenticate</c>.</param>
internal sealed class OptionRules(Func<string, string> nameOf, bool hasTls, bool hasTokens)
{
    /// <summary>Describes every problem of options, by the names of their properties.</summary>
    public static IEnumerable<string> Check(MqttOptions o)
    {
        // Certificates and origins are converted when they are read, so no property has their name.
        var values =
            from key in ListenerKeys.All
            let property = typeof(MqttOptions).GetProperty(PropertyOf(key.Name))
            let reason = property is null ? null : key.RefusalOf(property.GetValue(o))
            where reason is not null
            select (Key: key.Name, Reason: reason);
        var rules = new OptionRules(PropertyOf, o.Tls is not null, o.Authenticate is not null);
        return values.Concat(rules.FindConflicts(o))
            .Select(problem => $"{PropertyOf(problem.Key)} {problem.Reason}.")
            .Concat(o.Listen.Count == 0 ? ["Listen must have an address."] : []);
    }

    public IEnumerable<(string Key, string Reason)> FindConflicts(MqttOptions o) =>
        from rule in new (bool IsMet, string Key, string Reason)[]
        {
            (o.Topic != o.ClientsTopic, "clients-topic", $"must differ from {nameOf("topic")}"),
            (!IsInMemory(o.Topic), "topic",
                $"cannot be a memory topic. Use {nameOf("memory-filters")}"),
            (!IsInMemory(o.ClientsTopic), "clients-topic", "cannot be a memory topic"),
            (o.MemoryTopic is null || IsInMemory(o.MemoryTopic), "memory-topic",
                $"must begin with '{TopicName.MemoryPrefix}'"),
            (RequestRoutes.AreDistinct(o.RequestTopics, o.Topic), "request-topics",
                $"must differ from each other and from {nameOf("topic")}, also without their "
                + "owners"),
            (!HasUnusedAuthority(o), "client-authority",
                "is used by no address, so it checks no client. Set "
                + $"{nameOf("client-certificate")} and use mqtts:// or wss://, or remove it"),
        }.Concat(
            from address in o.Listen.Select(ListenAddress.TryParse).OfType<ListenAddress>()
            from rule in RulesOf(address, AddressAccess.Of(address, o), o.AllowPlaintext)
            select (rule.IsMet, Key: "listen", Reason: $"{address.Location} {rule.Reason}"))
        where !rule.IsMet
        select (rule.Key, rule.Reason);

    /// <summary>The key <c>keep-alive-max</c> is the property <c>MaxKeepAlive</c>.</summary>
    private static string PropertyOf(string key) => string.Concat(
        key.Split('-').OrderByDescending(word => word == "max")
            .Select(word => $"{char.ToUpperInvariant(word[0])}{word[1..]}"));

    private static bool IsInMemory(string? topic) =>
        topic.AsSpan().TrimStart().StartsWith(TopicName.MemoryPrefix);

    private static bool HasUnusedAuthority(MqttOptions o) => o.ClientAuthority is not null
        && o.Listen.Select(ListenAddress.TryParse).OfType<ListenAddress>()
            .Select(address => AddressAccess.Of(address, o))
            .Where(access => access.Authority == o.ClientAuthority).ToList() is [_, ..] users
        && !users.Exists(access => access.NeedsCertificate);

    private (bool IsMet, string Reason)[] RulesOf(
        ListenAddress address, AddressAccess access, bool allowsPlaintext) =>
    [
        (!address.HasTls || hasTls, $"needs a certificate. Set {nameOf("tls")}"),
        (address.IsLoopback || address.HasTls || allowsPlaintext,
            "is not a loopback address, so it requires TLS. Use mqtts:// or wss://, or set "
            + $"{nameOf("allow-plaintext")} to send passwords, tokens and messages unencrypted"),
        (address.IsLoopback || hasTokens || access.DecidesWhoConnects,
            "is not a loopback address, so it requires tokens or other credentials. Set "
            + $"{nameOf("authenticate")}, use {nameOf("password-file")} or "
            + $"{nameOf("client-certificate")} instead, or set {nameOf("allow-anonymous")} to "
            + "admit everybody"),
        (address.HasTls || !access.NeedsCertificate,
            "has no TLS, so it cannot ask for client certificates. Use mqtts:// or wss://"),
        (!access.NeedsCertificate || access.Authority is not null,
            $"asks for client certificates. Set {nameOf("client-authority")}"),
        (access.NeedsCertificate || string.IsNullOrEmpty(address.Query.ClientAuthority),
            "has its own client-authority, but checks no client. Add client-certificate=required "
            + "to its query and use mqtts:// or wss://, or remove the authority"),
    ];
}
