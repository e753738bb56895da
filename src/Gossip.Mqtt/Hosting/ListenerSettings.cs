using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt.Hosting;

/// <summary>
/// The section <c>mqtt</c> of an application or of the gossip command. reference.conf describes
/// each setting, and <see cref="ListenerKeys"/> has the ranges.
/// </summary>
internal record ListenerSettings
{
    private static readonly MqttOptions Defaults = new();

    /// <summary>Without an address, the command's listener is off.</summary>
    public IReadOnlyList<ListenAddress> Listen { get; init; } = [];

    /// <summary>If this is null, the command uses the certificate of its API.</summary>
    public string? Certificate { get; init; }

    public string? CertificateKey { get; init; }

    public bool AllowPlaintext { get; init; }

    public bool AllowAnonymous { get; init; }

    public string? PasswordFile { get; init; }

    public string? AclFile { get; init; }

    public MqttClientCertificate ClientCertificate { get; init; }

    public string? ClientAuthority { get; init; }

    public string? ClientRevocations { get; init; }

    public IReadOnlyList<string> Origins { get; init; } = [];

    public string Topic { get; init; } = Defaults.Topic;

    public string ClientsTopic { get; init; } = Defaults.ClientsTopic;

    public IReadOnlyList<string> MemoryFilters { get; init; } = [];

    public string? MemoryTopic { get; init; }

    public IReadOnlyList<string> RequestTopics { get; init; } = [];

    public MqttAcks Acks { get; init; } = Defaults.Acks;

    public MqttPartitioning PartitionBy { get; init; } = Defaults.PartitionBy;

    public TimeSpan Keep { get; init; } = Defaults.Keep;

    public long KeepBytes { get; init; } = Defaults.KeepBytes;

    public int QueueBytesMax { get; init; } = Defaults.MaxQueueBytes;

    public int ConnectionsMax { get; init; } = Defaults.MaxConnections;

    public long? PayloadBytesMax { get; init; }

    public int NameBytesMax { get; init; } = Defaults.MaxNameBytes;

    public int SubscriptionsMax { get; init; } = Defaults.MaxSubscriptions;

    public int SharedSubscriptionsMax { get; init; } = Defaults.MaxSharedSubscriptions;

    public TimeSpan SessionExpiryMax { get; init; } = Defaults.MaxSessionExpiry;

    public TimeSpan? KeepAliveMax { get; init; } = Defaults.MaxKeepAlive;

    public TimeSpan ConnectTimeout { get; init; } = Defaults.ConnectTimeout;

    public TimeSpan NodeTimeout { get; init; } = Defaults.NodeTimeout;

    public TimeSpan HandoverTimeout { get; init; } = Defaults.HandoverTimeout;

    public TimeSpan StartTimeout { get; init; } = Defaults.StartTimeout;

    public TimeSpan SharedAckTimeout { get; init; } = Defaults.SharedAckTimeout;

    public bool LogConnections { get; init; }

    /// <summary>Returns an origin as browsers send it, or null if the text is none.</summary>
    public static string? OriginIn(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri)
        && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/", Fragment: "" }
            ? uri.GetLeftPart(UriPartial.Authority)
            : null;

    public bool HasHalfOfCertificate() => (Certificate is null) != (CertificateKey is null);

    /// <summary>Returns the listener's options, without TLS and callbacks.</summary>
    public MqttOptions ToOptions() => new()
    {
        Listen = [.. Listen.Select(address => $"{address}")],
        AllowPlaintext = AllowPlaintext,
        AllowAnonymous = AllowAnonymous,
        PasswordFile = PasswordFile,
        AclFile = AclFile,
        ClientCertificate = ClientCertificate,
        ClientAuthority = ClientAuthority,
        ClientRevocations = ClientRevocations,
        AllowedOrigins = [.. Origins.Select(text => OriginIn(text)!)],
        Topic = Topic,
        ClientsTopic = ClientsTopic,
        MemoryFilters = MemoryFilters,
        MemoryTopic = MemoryTopic,
        RequestTopics = RequestTopics,
        Acks = Acks,
        PartitionBy = PartitionBy,
        Keep = Keep,
        KeepBytes = KeepBytes,
        MaxQueueBytes = QueueBytesMax,
        MaxConnections = ConnectionsMax,
        OwnPayloadLimit = (int?)PayloadBytesMax,
        MaxNameBytes = NameBytesMax,
        MaxSubscriptions = SubscriptionsMax,
        MaxSharedSubscriptions = SharedSubscriptionsMax,
        MaxSessionExpiry = SessionExpiryMax,
        MaxKeepAlive = KeepAliveMax,
        ConnectTimeout = ConnectTimeout,
        NodeTimeout = NodeTimeout,
        HandoverTimeout = HandoverTimeout,
        StartTimeout = StartTimeout,
        SharedAckTimeout = SharedAckTimeout,
        LogConnections = LogConnections,
    };
}
