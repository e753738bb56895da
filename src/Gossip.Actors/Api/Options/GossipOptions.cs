using System.ComponentModel;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;

namespace Gossip.Actors;

/// <summary>
/// Settings of a node. <see cref="Refusals"/> lists the values that are out of range.
/// </summary>
public sealed record GossipOptions
{
    private const string NoMembers =
        "there are no cluster members; set gossip.members or gossip.member-secret-file";

    private const string AllInterfaces = "0.0.0.0:7700";

    private readonly ChosenOptions _chosen;

    // GossipRetentionOptions, which every instance creates, registers the list of topics.
    static GossipOptions()
    {
        SettingConverter.RegisterListOf<Did>();
        SettingConverter.RegisterListOf<ScopedTopic>();
        SettingConverter.RegisterListOf<TopicMethod>();
    }

    /// <summary>
    /// The preset high-throughput.conf: more messages per second, at the cost of memory and some
    /// latency. Add your own options with a <c>with</c> expression.
    /// </summary>
    public static GossipOptions HighThroughput => GossipPresets.HighThroughput();

    /// <summary>
    /// The preset low-resource.conf, for a small machine on a slow link. Add your own options with
    /// a <c>with</c> expression.
    /// </summary>
    public static GossipOptions LowResource => GossipPresets.LowResource();

    /// <summary>The options of a fleet's hub. Add your own with a <c>with</c> expression.</summary>
    public static GossipOptions Hub => new() { Preset = GossipPreset.Hub };

    /// <summary>
    /// The options of a site. Add <see cref="Bootstrap"/> and <see cref="JoinOffersFrom"/> with a
    /// <c>with</c> expression.
    /// </summary>
    public static GossipOptions Site => new() { Preset = GossipPreset.Site };

    /// <summary>
    /// The node's role in a fleet. Setting it also sets the options of that role. Options that you
    /// set after it override them.
    /// </summary>
    // It is the first property, because the binder of .NET sets them in this order.
    public GossipPreset Preset
    {
        get;
        init
        {
            if (value != field && value != GossipPreset.None)
            {
                MembersOnly = true;
                AdmitInvited = true;
                GroupsMembersOnly = true;
                Cluster = false;
                Discovery = Discovery with { Exchange = false, Multicast = MulticastMode.Off };
                Times = Times with { HandshakeTimeout = GossipPresets.FleetHandshakeTimeout };
            }

            if (value != field && value == GossipPreset.Hub)
            {
                Sizes = GossipPresets.ForHub(Sizes);
                Mesh = Mesh with { DegreeMax = GossipMeshOptions.DegreeMaxMost };
            }
            else if (value != field && value == GossipPreset.Site)
            {
                Times = Times with { RoundInterval = GossipPresets.SiteRoundInterval };
                Retention = Retention with { KeepUnsent = true };
            }

            field = value;
        }
    }

    /// <summary>
    /// The connection string of a PostgreSQL database that identical instances share, so that they
    /// need no disks. Each instance takes a seat in it: a node's key. It may contain a
    /// password. Unless they are set, <see cref="Listen"/> is then <c>0.0.0.0:7700</c> or a free
    /// port, and <see cref="Cluster"/> is false.
    /// </summary>
    // It precedes those two, because the binder of .NET reads each option and sets it again.
    public string? SharedDatabase
    {
        get;
        init => (field, _chosen) = (value, _chosen with { NullDatabase = value is null });
    }

    /// <summary>
    /// The service to which this instance's seat and its registered consumer groups belong. Only
    /// instances with the same name take each other's seats, and share those groups. With disks,
    /// they replicate each other's public topics. Null: the application name of the host, or the
    /// entry assembly's name; a node without a host then replicates only its own topics.
    /// </summary>
    public string? ApplicationName { get; init; }

    /// <summary>
    /// Whether instances of a <see cref="SharedDatabase"/> that cannot dial each other connect
    /// through that database. If it is off, they are partitioned.
    /// </summary>
    public bool DatabaseLink { get; init; } = true;

    /// <summary>
    /// Name of the network. Hellos and entries carry it, so a test entry never enters production.
    /// </summary>
    public string Network { get; init; } = "default";

    /// <summary>
    /// A name for people, which peers show beside the node's DID: up to 64 bytes without control
    /// characters. It proves nothing, and need not be unique. Null: none, or the machine's name
    /// with a <see cref="SharedDatabase"/>.
    /// </summary>
    public string? NodeName { get; init; }

    /// <summary>
    /// Directory for the key, the store and the lock. A node with neither a directory nor a
    /// database refuses what needs a store, unless it has <see cref="AllowInMemory"/>.
    /// </summary>
    public string? DataDirectory { get; init; }

    /// <summary>
    /// Whether a node with neither a directory nor a database keeps everything in memory, and loses
    /// it when it stops. In a configuration, set <c>DataDirectory</c> to <c>none</c> instead.
    /// </summary>
    public bool AllowInMemory { get; init; }

    /// <summary>
    /// The settings whose values look like mistakes but are meant, separated by commas, such as
    /// <c>network</c> for a name that ends in a space. Without this, only a node that has run with
    /// the value starts.
    /// </summary>
    // It is one text, because the binder of .NET would ignore a text in place of a list.
    public string? ConfirmedSettings { get; init; }

    /// <summary>
    /// Whether the node's data is deleted when the node is replaced, as in a container without a
    /// volume. The node is then treated like one whose store is in memory: it does not count as a
    /// copy for nodes with a lasting disk, its peers forget it after it has vanished, and it warns
    /// of what is lost when it stops.
    /// </summary>
    public bool EphemeralDisk { get; init; }

    /// <summary>
    /// File with the passphrase of the key in the data directory, in its first line; only its owner
    /// may read it. Null: the key is not encrypted.
    /// </summary>
    public string? KeyPassphraseFile { get; init; }

    /// <summary>Address for peers, host:port; port 0: any free one. Null: dial only.</summary>
    public string? Listen
    {
        get => HasSeat && !_chosen.Listen ? AllInterfaces : field;
        init
        {
            var isChosen = _chosen.Listen || !HasSeat || value != AllInterfaces;
            (field, _chosen) = (value, _chosen with { Listen = isChosen });
        }
    } = "127.0.0.1:7700";

    /// <summary>
    /// Address that peers dial, if it differs from <see cref="Listen"/> (NAT, containers).
    /// </summary>
    public string? Advertise { get; init; }

    /// <summary>How nodes connect; the same for all of a network.</summary>
    public TransportKind Transport { get; init; }

    /// <summary>The versions of TLS, between nodes and for the HTTP API of the command.</summary>
    public TlsVersion TlsVersion { get; init; }

    /// <summary>host:port of peers to connect to, and to stay connected to.</summary>
    public IReadOnlyList<string> Bootstrap { get; init; } = [];

    /// <summary>
    /// For the configuration binder of .NET only, which would ignore a <see cref="Bootstrap"/> that
    /// is a single text, and skip an element that is an object. Always null.
    /// </summary>
    // The other lists have a converter. One for lists of strings would affect the whole process.
    [ConfigurationKeyName(nameof(Bootstrap))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    [JsonIgnore]
    [IgnoreDataMember]
    public IConfigurationSection? BootstrapSection
    {
        get => null;
        init
        {
            if (value?.Value is { Length: > 0 } text)
            {
                Bootstrap = text.Equals("none", StringComparison.OrdinalIgnoreCase)
                    ? []
                    : text.Split(',', StringSplitOptions.TrimEntries);
            }
            else if (value?.GetChildren().FirstOrDefault(e => e.GetChildren().Any()) is { } wrong)
            {
                Bootstrap = [.. Bootstrap, $"{{ … }} at index {wrong.Key}"];
            }
        }
    }

    /// <summary>
    /// Whether the node's actor system joins an Akka cluster, whose members are peers to be
    /// dialled. For some tens of nodes of one operator; larger networks do without.
    /// </summary>
    public bool Cluster
    {
        get => field && (!HasSeat || _chosen.Cluster);
        init => (field, _chosen) = (value, _chosen with { Cluster = true });
    } = true;

    /// <summary>
    /// Keys of the cluster members. Without keys and secret, a node that stays on loopback counts
    /// the peers that its own user or root runs. In the node's own actor system, members can reach
    /// Akka.Cluster and other actors; in an application's, no peer can.
    /// </summary>
    public IReadOnlyList<Did> Members { get; init; } = [];

    /// <summary>
    /// File with a secret that makes each node that has it a member. Create it before the first
    /// start, and give the same file to every node. It is never sent. Null: none.
    /// </summary>
    public string? MemberSecretFile { get; init; }

    /// <summary>
    /// The same secret as a value, in Base64, instead of <see cref="MemberSecretFile"/>. Services
    /// with a <see cref="SharedDatabase"/> each need one of the two to exchange messages. It is
    /// never sent or stored. Null or empty: none.
    /// </summary>
    public string? MemberSecret
    {
        get;
        init => field = string.IsNullOrWhiteSpace(value) ? null : value;
    }

    /// <summary>
    /// Whether the node connects only to cluster members and guests. Other nodes are disconnected
    /// before they learn anything about its topics, peers or entries. Turn it off only for an open
    /// network, in which anybody can read and write the public topics.
    /// </summary>
    public bool MembersOnly { get; init; } = true;

    /// <summary>
    /// Whether a node with <see cref="MembersOnly"/> also accepts guests: the keys that the policy
    /// of one of its owned topics names, and those in <see cref="JoinOffersFrom"/>. They get
    /// neither public topics nor the addresses of peers. Null accepts them too. With true, the node
    /// also starts without cluster members, and peers on loopback are not members by default.
    /// </summary>
    public bool? AdmitInvited { get; init; }

    /// <summary>
    /// The node joins an owned topic by itself if one of these keys offers it and one of them has
    /// founded it. It never rejoins a topic that it has left.
    /// </summary>
    public IReadOnlyList<Did> JoinOffersFrom { get; init; } = [];

    /// <summary>
    /// Whether consumer groups and their dead letters are shared only with cluster members.
    /// Otherwise the writers of an owned topic take part too, and can reset its groups.
    /// </summary>
    public bool GroupsMembersOnly { get; init; }

    /// <summary>
    /// Whether this node's workers of consumer groups take no message until they are resumed, as in
    /// the idle slot of a blue-green deployment. A group's option <c>StartPaused</c> overrides it.
    /// </summary>
    public bool StartWorkersPaused { get; init; }

    /// <summary>
    /// PostgreSQL connection string of this node's own database, for its entries and its topic
    /// actors' state. The password belongs in <c>Passfile=…</c> or <c>PGPASSWORD</c>. Null: SQLite
    /// in the data directory.
    /// </summary>
    public string? Database
    {
        get;
        init => (field, _chosen) = (value, _chosen with { NullDatabase = value is null });
    }

    /// <summary>
    /// As <see cref="Database"/>, for the topic actors' snapshots and events alone; several nodes
    /// may share this one. Null: where the entries are.
    /// </summary>
    public string? ActorDatabase { get; init; }

    /// <summary>
    /// Topics to carry, besides those in the store: public ones by name, others by the reference
    /// that their owner gave. <see cref="TopicRef.AllOfMembers"/> adds those of cluster members.
    /// </summary>
    public IReadOnlyList<TopicRef> Topics { get; init; } = [];

    /// <summary>
    /// Topics to join, and of which this node keeps only the newest value of each key. The node
    /// remembers that even if a topic is later removed from this list.
    /// </summary>
    public IReadOnlyList<TopicRef> LatestTopics { get; init; } = [];

    /// <summary>
    /// Name of the region that the node is in, and tells its peers. Topics of the scope region are
    /// shared only between nodes of one region. Null: none.
    /// </summary>
    public string? Region { get; init; }

    /// <summary>
    /// Public topics that are not shared with everybody. Of a topic with an owner its policy says
    /// it.
    /// </summary>
    public IReadOnlyList<ScopedTopic> TopicScopes { get; init; } = [];

    /// <summary>The scope of public topics that <see cref="TopicScopes"/> does not list.</summary>
    public TopicScope DefaultTopicScope { get; init; }

    public GossipTimeoutOptions Times { get; init; } = new();

    public GossipLimitOptions Sizes { get; init; } = new();

    public GossipTrustOptions Trust { get; init; } = new();

    public GossipReputationOptions Reputation { get; init; } = new();

    public GossipRateLimitOptions Rates { get; init; } = new();

    public GossipRetentionOptions Retention
    {
        get;

        // A site that only sets a limit must not lose its unsent messages by that.
        init => field = Preset == GossipPreset.Site && value is { ChosenKeepUnsent: null }
            ? value with { KeepUnsent = true }
            : value;
    } = new();

    public GossipEntityOptions Entities { get; init; } = new();

    /// <summary>How a hub sets up and watches its sites.</summary>
    public GossipFleetOptions Fleet { get; init; } = new();

    public GossipAntiEntropyOptions AntiEntropy { get; init; } = new();

    public GossipMeshOptions Mesh { get; init; } = new();

    public GossipDiscoveryOptions Discovery { get; init; } = new();

    /// <summary>
    /// Messages that are sent compressed, if the peer accepts it and they get smaller. Only
    /// answers: a page is large and read once, and compressing takes a hundredth of what checking
    /// it takes. A push is small, and would be compressed once for each peer.
    /// </summary>
    public Compression Compression { get; init; } = Compression.Answers;

    /// <summary>Whether to push entries; off only to test convergence without push.</summary>
    public bool Push { get; init; } = true;

    /// <summary>Lists the options, without the database's password and the member secret.
    /// </summary>
    public override string ToString()
    {
        var shown = SharedDatabase is { } database
            ? this with { SharedDatabase = PostgresConnectionString.WithoutSecrets(database) }
            : this;
        shown = MemberSecret is null ? shown : shown with { MemberSecret = SecretText.Hidden };
        var members = new System.Text.StringBuilder();
        shown.PrintMembers(members);
        return $"{nameof(GossipOptions)} {{ {members} }}";
    }

    /// <summary>Lists every value that is out of range; empty when the node can start.</summary>
    internal IReadOnlyList<string> Refusals(bool hasPeerSources = false)
    {
        var refusals = OptionKeys.RefusalsOf(this).ToList();
        foreach (var address in Bootstrap.Append(Listen).Append(Advertise).OfType<string>())
        {
            Check(
                HostAndPort.TryParse(address) is not null,
                $"address '{address}': expected host:port with a port from 0 to 65535");
        }

        Check(NodeName is null || Protocol.Peers.NodeName.IsPrintable(NodeName),
            "node-name: must not be blank, and must have no control characters");
        Check(RefusalOf(DefaultTopicScope) is null,
            $"default-topic-scope: {RefusalOf(DefaultTopicScope)}");
        refusals.AddRange(ScopeSettings.RefusalsOf(this, stored: []));

        const string TopicForm = "a topic name or label@owner/id";
        CheckEach("topics", Topics, topic => topic.Name != default, TopicForm);
        CheckEach("latest-topics", LatestTopics, topic => topic.IsSingleTopic, TopicForm);
        CheckEach(
            "retention.protected", Retention.Protected, topic => topic.IsSingleTopic, TopicForm);
        CheckDurable("latest-topics", LatestTopics, DurableFeature.LatestValues);
        CheckDurable("retention.protected", Retention.Protected, DurableFeature.Protection);
        CheckEach(
            "retention.archives", Retention.Archives, did => did != Did.Invalid,
            "a DID (did:key:z…)");
        CheckEach("members", Members, did => did != Did.Invalid, "a DID (did:key:z…)");
        CheckEach(
            "join-offers-from", JoinOffersFrom, did => did != Did.Invalid, "a DID (did:key:z…)");
        Check(Fleet.SecondHub != Did.Invalid, "second-hub: must be a DID (did:key:z…)");
        Check(MemberSecret is null || SecretText.TryDecode(MemberSecret) is not null,
            $"member-secret: must be {SecretText.Form}. {SecretText.HowToCreate}");
        Check(MemberSecret is null || MemberSecretFile is null,
            "member-secret: cannot be combined with member-secret-file");
        Check(Preset != GossipPreset.Hub || HasMembers
                || (Fleet.SecondHub is null && JoinOffersFrom.Count == 0),
            $"{(Fleet.SecondHub is null ? "join-offers-from" : "second-hub")}: the two nodes of a "
            + "hub would each handle every message, because they are not cluster members; give "
            + "both the same gossip.member-secret-file");
        Check(Enum.IsDefined(Preset), "preset: must be none, hub or site");
        refusals.AddRange(AccessSettings.RefusalsOf(this, hasPeerSources));
        Check(Enum.IsDefined(Transport), "transport: must be tcp, websocket or quic");
        Check(Enum.IsDefined(TlsVersion), "tls-version: must be 1.3, 1.2 or any");
        Check(Transport != TransportKind.Quic || TlsVersion != TlsVersion.Tls12,
            "tls-version: QUIC exists only with TLS 1.3");
        Check(Transport != TransportKind.Quic || QuicSupport.IsAvailable,
            $"transport: {QuicSupport.Missing}");
        Check(Times.IdleTimeout > Times.PingInterval,
            $"idle-timeout: must be longer than ping-interval ({Times.PingInterval}), not "
            + $"{Times.IdleTimeout}");
        Check(Advertise is null || System.Text.Encoding.UTF8.GetByteCount(Advertise)
                <= ProtocolLimits.AddressBytesMax,
            $"advertise: must have at most {ProtocolLimits.AddressBytesMax} bytes (a host name of "
            + "253, a colon and a port)");
        refusals.AddRange(Database is null ? [] : RefusalsOf("database", Database));
        refusals.AddRange(ActorDatabase is null ? [] : RefusalsOf("actor-database", ActorDatabase));
        refusals.AddRange(SeatSettings.RefusalsOf(this));
        refusals.AddRange(Sizes.Refusals());
        refusals.AddRange(Trust.Refusals());
        refusals.AddRange(Retention.Refusals());
        refusals.AddRange(AntiEntropy.Refusals());
        refusals.AddRange(Mesh.Refusals());
        return refusals;

        void Check(bool holds, string refusal)
        {
            if (!holds)
            {
                refusals.Add(refusal);
            }
        }

        void CheckEach<T>(string key, IEnumerable<T> list, Func<T, bool> isValid, string form) =>
            refusals.AddRange(list.Index().Where(element => !isValid(element.Item))
                .Select(element => $"{key}: the element at index {element.Index} is not {form}"));

        void CheckDurable(string key, IEnumerable<TopicRef> topics, DurableFeature feature) =>
            refusals.AddRange(topics.Select(topic => feature.RefusalOf(topic.Name.Value))
                .OfType<string>().Select(reason => $"{key}: {reason.TrimEnd('.')}"));
    }

    /// <summary>
    /// Whether the peers that this user or root runs on this machine are members. Not by WebSocket:
    /// a reverse proxy brings the whole world to loopback, as does a tunnel from an advertised
    /// address. Nor with guests, which must stay guests on one machine too.
    /// </summary>
    internal bool TrustsLoopback => !RecognizesMembers
        && Transport != TransportKind.WebSocket && AdmitInvited != true
        && (Advertise is null || HostAndPort.TryParse(Advertise) is { IsOnLoopback: true })
        && (Listen is null ? MembersOnly : HostAndPort.TryParse(Listen) is { IsOnLoopback: true });

    /// <summary>Whether a peer can prove from anywhere that it is a cluster member.</summary>
    internal bool RecognizesMembers => Members.Count > 0 || HasMemberSecret || HasSeat;

    /// <summary>Whether peers that are not cluster members can connect by invitation.</summary>
    internal bool AdmitsGuests => MembersOnly && AdmitInvited != false && !HasSeat;

    /// <summary>Whether the node is meant to have such peers, as a hub or a site is.</summary>
    internal bool HasGuests => MembersOnly && AdmitInvited == true;

    /// <summary>Whether this node gets its topics from a hub, and is not a node of that hub.
    /// </summary>
    internal bool IsSite => Preset != GossipPreset.Hub && JoinOffersFrom.Count > 0;

    /// <summary>
    /// The listed nodes of this site's hub. It is null without the preset, because the members of
    /// an ordinary cluster may also accept each other's offers.
    /// </summary>
    internal IReadOnlyList<Did>? HubsOfSite => Preset == GossipPreset.Site ? JoinOffersFrom : null;

    internal bool HasSeat => SharedDatabase is not null;

    /// <summary>Whether a database was set to null, as by a missing connection string.</summary>
    internal bool HasNullDatabase => _chosen.NullDatabase;

    /// <summary>Whether the node only stands in for that of a host which a tool inspects.</summary>
    internal bool IsStandIn { get; init; }

    /// <summary>Whether the node listens on any free port if its default one is taken.</summary>
    internal bool MayChangePort => HasSeat && !_chosen.Listen;

    /// <summary>Whether a member can be a node that has no seat in this node's database.</summary>
    internal bool HasSeatlessMembers =>
        !HasSeat || Bootstrap.Count > 0 || Members.Count > 0 || HasMemberSecret;

    internal bool HasMembers =>
        RecognizesMembers || (TrustsLoopback && (Listen is not null || Bootstrap.Count > 0));

    /// <summary>Whether the settings give a secret, unlike the one that a database stores.
    /// </summary>
    internal bool HasMemberSecret => MemberSecret is not null || MemberSecretFile is not null;

    /// <summary>Whether members can know this node's address before it has started.</summary>
    internal bool IsKnownToMembers => HasMembers && HasSeatlessMembers && Listen is not null
        && HostAndPort.TryParse(Advertise ?? Listen) is { Port: not 0 };

    /// <summary>Whether <see cref="Topics"/> has <see cref="TopicRef.AllOfMembers"/>.</summary>
    internal bool JoinsMemberTopics => Topics.Contains(TopicRef.AllOfMembers);

    internal bool IsHubOfSite(Did peer) => IsSite && JoinOffersFrom.Contains(peer);

    /// <summary>Requests need no scope of their own, because that of their topic applies.</summary>
    internal TopicScope ScopeOf(TopicName topic) =>
        CompanionTopics.SourceOfRequests(topic) is not null ? TopicScope.Global
        : topic.IsClusterOnly ? TopicScope.Cluster
        : TopicScopes.LastOrDefault(t => t.Topic == topic.Value)?.Scope ?? DefaultTopicScope;

    /// <summary>
    /// Why the node would share topics of a scope with nobody; null when it can share them.
    /// </summary>
    internal string? RefusalOf(TopicScope scope) => scope switch
    {
        TopicScope.Region when Region is null =>
            "this node has no region; set gossip.region",
        TopicScope.Cluster when !HasMembers => NoMembers,
        _ => Enum.IsDefined(scope) ? null : "the scope must be global, region or cluster",
    };

    /// <summary>Why a connection string cannot be used; empty when it can.</summary>
    private static string[] RefusalsOf(string key, string database) =>
        (PostgresConnectionString.RefusalOf(database) ?? PostgresTls.OfProcess.RefusalOf(database))
            is { } why ? [$"{key}: {why}"] : [];
}

/// <summary>What carries the mutual TLS between nodes.</summary>
public enum TransportKind
{
    Tcp,

    /// <summary>For where only HTTP gets through: proxies, ingresses.</summary>
    WebSocket,

    /// <summary>QUIC over UDP. On Linux, it needs the package libmsquic.</summary>
    Quic,
}

/// <summary>A public topic, by name, and the scope in which a node shares it.</summary>
[TypeConverter(typeof(SettingConverter.OfScopedTopic))]
public sealed record ScopedTopic(string Topic, TopicScope Scope)
{
    public override string ToString() => $"{Topic}={Scope.ToString().ToLowerInvariant()}";
}

/// <summary>Intervals and deadlines.</summary>
public sealed record GossipTimeoutOptions
{
    private readonly TimeSpan? _stopTimeout;

    /// <summary>Shortest timeout: timers count whole milliseconds.</summary>
    internal static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    /// <summary>Longest timeout; a longer one is probably a mistake.</summary>
    internal static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    /// <summary>Time between two rounds. A few of them repair what push missed.</summary>
    public TimeSpan RoundInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Time without a step, and without data arriving for it, after which a round has failed. The
    /// next one continues a large repair.
    /// </summary>
    public TimeSpan RoundTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Time for which heads of growing logs are collected, so that one digest covers many entries.
    /// </summary>
    public TimeSpan HeadsInterval { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// How long this node's entries may wait to be pushed together, while it commits to a topic
    /// more than 250 times a second. A longer delay lowers that rate in proportion. Receipts do not
    /// wait for that. It is also the longest time for which concurrent publishes that wait for
    /// peers are gathered into one entry.
    /// </summary>
    public TimeSpan PushDelay { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// Wait before pulling what a peer announced: a push may be on its way. Large entries after the
    /// last one here wait as long again for each 64 KiB.
    /// </summary>
    public TimeSpan PullGrace { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Time after which an unanswered pull is given up and sent to another peer. It restarts while
    /// a slow link delays the answer and moves at least 512 bytes a second.
    /// </summary>
    public TimeSpan PullTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Longest time from connecting to the peer's hello.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Silence after which a peer is pinged.</summary>
    public TimeSpan PingInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Silence after which a peer is disconnected, and dialled again. After its ping a peer has
    /// four seconds, in which TCP repeats what was lost several times.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(9);

    /// <summary>
    /// Silence of a known peer after which a partition is suspected: longer than a restart takes.
    /// </summary>
    public TimeSpan PartitionThreshold { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Absence after which a peer without a lasting disk is forgotten, and no longer reported as
    /// unreachable: long enough for an alert to fire, and for a short outage of the network to end.
    /// </summary>
    public TimeSpan ForgetEphemeral { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Time that a publish with acks waits for peers: a few pulls, or one round.</summary>
    public TimeSpan AcksTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Wait before a topic actor retries after a refusal by the store, which is no failure of its
    /// own.
    /// </summary>
    public TimeSpan ActorRetry { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// After a restore, a publish with an unknown key waits until its topic has caught up with the
    /// peers. It stops waiting when no peer connects, or no entry arrives, for this long.
    /// </summary>
    public TimeSpan KeyRecoveryTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// A node with an empty store is not ready until it has what its members have. If none answers
    /// for this long, it becomes ready, so that a new cluster can start. The time does not run
    /// while a connected member has more. The default lets members dial this node three times.
    /// </summary>
    public TimeSpan CatchUpTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// A replicated entity that is not used for so long leaves the memory; the next use reads its
    /// events again.
    /// </summary>
    public TimeSpan EntityIdle { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Time after which a peer that accepts no data is disconnected.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>First wait before dialling again; doubles, with jitter.</summary>
    public TimeSpan RedialMin { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Longest wait before dialling again, which never ends; a peer that returns waits this long.
    /// </summary>
    public TimeSpan RedialMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time after a start within which members have dialed this node again.</summary>
    internal TimeSpan RedialWait => RedialMax * 1.2;

    /// <summary>
    /// How long the handlers of consumer groups, responders and topic actors may run when the node
    /// stops. <see cref="StopTimeout"/> and each <c>LeaveTimeout</c> grow with it, unless they are
    /// set. By default, handlers get half of the shutdown timeout of a .NET host. Without a host,
    /// or if <see cref="StopTimeout"/> is changed, they get a quarter of that setting.
    /// </summary>
    public TimeSpan? HandlerStopTimeout { get; init; }

    // It must follow the property above: .NET binds them in order, and writes each default back.

    /// <summary>
    /// Time within which a stop of the node must finish. The default is 10 seconds, or four times
    /// <see cref="HandlerStopTimeout"/> if that is longer, up to one hour.
    /// </summary>
    public TimeSpan StopTimeout
    {
        get => _stopTimeout ?? StopPlan.DefaultTotal(HandlerStopTimeout);
        init => _stopTimeout = value;
    }

    internal StopPlan StopPlan => new(StopTimeout, HandlerStopTimeout);

    /// <summary>
    /// Follows the host only if both times have their defaults. A default that .NET's binder has
    /// written back cannot be told from one that the application has set.
    /// </summary>
    internal StopPlan StopPlanIn(TimeSpan? hostTime) =>
        hostTime is { } time && HandlerStopTimeout is null && StopTimeout == StopPlan.Default
            ? StopPlan.Within(time)
            : StopPlan;
}
