using System.Net.Security;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Hosting;
using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt;

/// <summary>The options of an <see cref="MqttListener"/>. Use the same on every node.</summary>
public sealed record MqttOptions
{
    /// <summary>
    /// The addresses, each as <c>IP:PORT</c> with an optional scheme: <c>mqtt://</c>,
    /// <c>mqtts://</c>, <c>ws://</c> or <c>wss://</c>. Port 0 chooses a free port. A query
    /// overrides the options for access at one address, such as
    /// <c>?client-certificate=name&amp;allow-anonymous=false</c>.
    /// </summary>
    public IReadOnlyList<string> Listen { get; init; } = ["127.0.0.1:1883"];

    /// <summary>
    /// Creates the TLS options of each connection to an <c>mqtts</c> or <c>wss</c> address, so a
    /// renewed certificate needs no restart.
    /// </summary>
    public Func<SslServerAuthenticationOptions>? Tls { get; init; }

    /// <summary>
    /// Returns a client's name and rights, or null to refuse it. It is not called for the users of
    /// <see cref="PasswordFile"/> or for clients that a certificate names. Without this callback,
    /// files or certificates, the node's own user and root may do everything, and others nothing.
    /// </summary>
    public Func<MqttCredentials, CancellationToken, ValueTask<MqttAccess?>>? Authenticate
    {
        get;
        init;
    }

    /// <summary>
    /// The path of a password file in Mosquitto's format. It is reloaded when it changes.
    /// </summary>
    public string? PasswordFile { get; init; }

    /// <summary>
    /// The path of an ACL file in Mosquitto's format, which limits all clients except those that
    /// <see cref="Authenticate"/> names. It is reloaded when it changes.
    /// </summary>
    public string? AclFile { get; init; }

    /// <summary>Whether clients of TLS addresses need a certificate, and what it means.</summary>
    public MqttClientCertificate ClientCertificate { get; init; }

    /// <summary>
    /// The path of a PEM file with the authorities that issue client certificates, or of a
    /// directory of such files. In a directory, the links of <c>openssl rehash</c> count, or else
    /// the files that end in .pem, .crt or .cer. It is reloaded when it changes.
    /// </summary>
    public string? ClientAuthority { get; init; }

    /// <summary>
    /// The path of a file with the revocation lists of those authorities. It is reloaded when it
    /// changes.
    /// </summary>
    public string? ClientRevocations { get; init; }

    /// <summary>
    /// Admits clients without credentials also from other users and other machines. With
    /// <see cref="PasswordFile"/> or <see cref="AclFile"/>, it admits clients without a user.
    /// </summary>
    public bool AllowAnonymous { get; init; }

    /// <summary>Allows an address beyond loopback without TLS.</summary>
    public bool AllowPlaintext { get; init; }

    /// <summary>
    /// The origins of the web pages that may connect anonymously, such as
    /// <c>https://example.com</c>. Pages from loopback always may.
    /// </summary>
    public IReadOnlyList<string> AllowedOrigins { get; init; } = [];

    /// <summary>The topic that holds all messages, including the retained ones.</summary>
    public string Topic { get; init; } = "mqtt";

    /// <summary>The topic that holds sessions and wills.</summary>
    public string ClientsTopic { get; init; } = "mqtt.clients";

    /// <summary>
    /// The filters of the names whose unretained messages with QoS 0 go through
    /// <see cref="MemoryTopic"/>, so that they are never written to disk. By default there are
    /// none, and all messages are in <see cref="Topic"/>.
    /// </summary>
    public IReadOnlyList<string> MemoryFilters { get; init; } = [];

    /// <summary>
    /// The memory topic, whose messages subscribers get with QoS 0. If this is null, it is
    /// <c>memory:</c> followed by <see cref="Topic"/>, and is used only if there are
    /// <see cref="MemoryFilters"/>. It must admit no node that <see cref="Topic"/> does not admit.
    /// </summary>
    public string? MemoryTopic { get; init; }

    /// <summary>
    /// The topics whose responders answer MQTT 5 clients. With <c>stock</c>, a message that has a
    /// response topic and a name that matches <c>stock/#</c> is a request, and is not stored. By
    /// default there are none.
    /// </summary>
    public IReadOnlyList<string> RequestTopics { get; init; } = [];

    /// <summary>How long messages are kept. The default is as long as a session lasts.</summary>
    public TimeSpan Keep { get; init; } = TimeSpan.FromDays(7);

    /// <summary>The most bytes of messages to keep. The default fits on a small device.</summary>
    public long KeepBytes { get; init; } = 2L << 30;

    /// <summary>
    /// The most bytes of messages that are copied for one absent session, so that retention cannot
    /// delete them. The default holds some 400 commands. It must be below the node's largest
    /// payload, because a queue is stored as one value.
    /// </summary>
    public int MaxQueueBytes { get; init; } = 128 * 1024;

    /// <summary>
    /// What PUBACK and PUBREC wait for, and also CONNACK and SUBACK of persistent sessions.
    /// </summary>
    public MqttAcks Acks { get; init; } = MqttAcks.Available;

    /// <summary>
    /// The partition key of clients' messages and wills. By default, a consumer group handles the
    /// messages to each name in order.
    /// </summary>
    public MqttPartitioning PartitionBy { get; init; } = MqttPartitioning.Name;

    /// <summary>The most clients. By default, 10,000 can join 10,000 when a node fails.</summary>
    public int MaxConnections { get; init; } = 20_000;

    /// <summary>
    /// The most bytes of a payload. Unless it is set, the listener uses the node's
    /// <see cref="Actors.GossipLimitOptions.PayloadBytesMax"/>, which it can never exceed. Both
    /// have the same default.
    /// </summary>
    public int MaxPayloadBytes
    {
        get => OwnPayloadLimit ?? (900 * 1024);
        init => OwnPayloadLimit = value;
    }

    /// <summary>
    /// The most bytes of a name or filter. It cannot be raised, because a retained name is a key.
    /// </summary>
    public int MaxNameBytes { get; init; } = MqttNames.KeyBytesMax;

    /// <summary>The most subscriptions of a client. All are part of its stored record.</summary>
    public int MaxSubscriptions { get; init; } = 2000;

    /// <summary>
    /// The most shared subscriptions of one user. When all nodes together have as many, other users
    /// share a reserve of the same size, up to 128. Each of them reads the whole topic.
    /// </summary>
    public int MaxSharedSubscriptions { get; init; } = 64;

    /// <summary>The longest that a session outlasts its connection.</summary>
    public TimeSpan MaxSessionExpiry { get; init; } = TimeSpan.FromDays(7);

    /// <summary>
    /// The longest keep-alive of a version 5 client, or null for any. Version 3.1.1 cannot tell a
    /// client of this limit, so those clients keep their own value.
    /// </summary>
    public TimeSpan? MaxKeepAlive { get; init; }

    /// <summary>
    /// The time for a client to authenticate, and again for its session to be stored. The default
    /// allows for TLS on a slow device.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The silence of a node after which the others publish the wills of its clients. The default
    /// gives those clients time to connect elsewhere.
    /// </summary>
    public TimeSpan NodeTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a CONNECT waits for the connected nodes to hand its session over. The default keeps
    /// clients from timing out if a node has failed unnoticed.
    /// </summary>
    public TimeSpan HandoverTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long the start waits for a peer, which may have newer sessions. The default lets a node
    /// that has just started connect to its peers. A node that does not
    /// expect peers waits only at its first start.
    /// </summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time without an acknowledgement after which a member of a shared subscription is
    /// disconnected, so that the others get its messages. The default is that of consumer groups.
    /// </summary>
    public TimeSpan SharedAckTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Logs every connect, disconnect and refusal with its reason as information. By default, these
    /// are debug messages, because clients could otherwise fill the log.
    /// </summary>
    public bool LogConnections { get; init; }

    internal TimeSpan HeartbeatInterval => NodeTimeout / 10;

    /// <summary>How often subscribers get the values under $SYS that have changed.</summary>
    internal TimeSpan FigureInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The unit of time in which the listener waits for a bridge's retained messages.
    /// </summary>
    internal TimeSpan BridgeInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause between two looks at the files for access.</summary>
    internal TimeSpan ReloadInterval { get; init; } = WatchedFiles.Interval;

    /// <summary>
    /// Selects the passwords that go to <see cref="Authenticate"/> even if the password file has
    /// the user, because a token of the command works with any user name.
    /// </summary>
    internal Func<ReadOnlyMemory<byte>, bool>? IsToken { get; init; }

    /// <summary>
    /// Says whether <see cref="Authenticate"/> can give a client a name, because the command sets
    /// that callback even without tokens. If it is null, any callback can.
    /// </summary>
    internal Func<bool>? HasTokens { get; init; }

    /// <summary>
    /// Whether <see cref="Authenticate"/> checks nothing, and only gives anonymous clients their
    /// rights, as in a command without a token file.
    /// </summary>
    internal bool IgnoresCredentials { get; init; }

    /// <summary>Replaces Kestrel. It is given the function that serves a connection.</summary>
    internal Func<Func<ClientLink, Task>, IEndpoints>? CreateEndpoints { get; init; }

    /// <summary>Lets a test pause a listener without its node.</summary>
    internal Func<ProcessPause?>? FindLastPause { get; init; }

    /// <summary>Null unless <see cref="MaxPayloadBytes"/> was set.</summary>
    internal int? OwnPayloadLimit { get; init; }

    /// <summary>The memory for all stalled clients. It holds some 50 unrelated queues.</summary>
    internal long MaxStalledBytes { get; init; } = 256 << 20;

    /// <summary>The room for all offline queues, which is a quarter of the clients topic.</summary>
    internal long MaxAllQueuesBytes { get; init; } = 64 << 20;

    /// <summary>The live data above which each of the two topics refuses new keys.</summary>
    internal long MaxRecordBytes { get; init; } = 256 << 20;

    /// <summary>Leaves 16 KiB for the properties of the largest message.</summary>
    internal int MaxPacketBytes => MaxPayloadBytes + MaxNameBytes + (16 * 1024);

    /// <summary>Describes every problem of these options. The start fails if there is any.
    /// </summary>
    public IReadOnlyList<string> Validate() => [.. OptionRules.Check(this)];
}
