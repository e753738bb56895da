using System.Text.Json;
using static Gossip.Actors.Api.Options.Keys.SettingTypes;
using static Gossip.Actors.GossipTimeoutOptions;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// The keys and ranges of all <see cref="GossipOptions"/>, for code, for applications and for the
/// gossip command. A new one is one line here and one in reference.conf; tests name what is
/// missing. Rules that compare options are in <see cref="GossipOptions.Refusals"/>.
/// </summary>
internal static class OptionKeys
{
    public const int KiB = 1024;
    public const int MiB = 1024 * KiB;

    /// <summary>The section whose keys belong to the package Gossip.Mqtt.</summary>
    public const string MqttSection = "mqtt";

    private const int GiB = 1024 * MiB;
    private const long PiB = 1L << 50;
    private const int PointsMax = 1_000_000;

    private static readonly SettingType Time = Duration(Units.Show(Shortest), Units.Show(Longest));

    /// <summary>A stop of a few milliseconds would lose what the node must hand over.</summary>
    private static readonly SettingType StopTime = Age(Units.Show(Shortest), Units.Show(Longest));

    /// <summary>Top-level keys that only the gossip command has.</summary>
    public static readonly IReadOnlyList<string> OfCommandOnly =
        ["api", "actors", "recurring-messages", "log-level", "collector", "http"];

    /// <summary>It sets other options, so it has to be applied before them.</summary>
    public static readonly OptionKey Preset = new("preset", OneOf(
        "none, hub or site",
        ("none", GossipPreset.None), ("hub", GossipPreset.Hub), ("site", GossipPreset.Site)));

    public static readonly OptionKey SharedDatabase =
        new("shared-database", DatabaseWithPassword.OrNull("the node has its own store"));

    public static readonly IReadOnlyList<OptionKey> All =
    [
        Preset,
        SharedDatabase,
        new("application-name", Name(SeatSettings.ApplicationNameBytesMax).OrNull("the host's")),
        new("database-link", Switch),
        new("network", Name(ProtocolLimits.NetworkBytesMax)),
        new("node-name", Name(NodeName.BytesMax).OrNull("none")),
        new("data-directory", Folder.OrNull("nothing is kept on disk")),
        new("confirmed-settings", SettingNames.OrNull("none")),
        new("ephemeral-disk", Switch),
        new("key-passphrase-file", FileName.OrNull("the key is not encrypted")),
        new("listen", Address.OrNull("the node only makes outbound connections")),
        new("advertise", Address.OrNull("the listen address is used")),
        new("transport", Carrier),
        new("tls-version", TlsVersions),
        new("bootstrap", ListOf<string>(Address)),
        new("topics", ListOf<TopicRef>(TopicOrPattern)),
        new("latest-topics", ListOf<TopicRef>(Topic)),
        new("region", Name(ProtocolLimits.RegionBytesMax).OrNull("none")),
        new("topic-scopes", ListOf<ScopedTopic>(ScopeOfTopic)),
        new("default-topic-scope", OneOf(
            "global, region or cluster", ("global", TopicScope.Global),
            ("region", TopicScope.Region), ("cluster", TopicScope.Cluster))),
        new("database", Database.OrNull("in the data directory")),
        new("actor-database", Database.OrNull("where the entries are")),
        new("push", Switch),
        new("cluster", Switch),
        new("members", ListOf<Did>(Identity)),
        new("member-secret-file", FileName.OrNull("there is no secret")),
        new("member-secret", Secret.OrNull("there is no secret")),
        new("members-only", Switch),
        new("admit-invited", Switch.OrNull("guests are accepted beside cluster members")),
        new("join-offers-from", ListOf<Did>(Identity)),
        new("groups-members-only", Switch),
        new("start-workers-paused", Switch),
        new("trust.enabled", TrustSwitch),
        new("trust.known-min", Fraction),
        new("trust.partner-min", Fraction),
        new("trust.federated-min", Fraction),
        new("compression", Compressed),
        .. typeof(GossipTimeoutOptions).GetProperties().Select(time => new OptionKey(
            $"times.{JsonNamingPolicy.KebabCaseLower.ConvertName(time.Name)}",
            time.PropertyType != typeof(TimeSpan) ? StopTime.OrNull("stop-timeout decides")
            : time.Name == nameof(GossipTimeoutOptions.StopTimeout) ? StopTime
            : Time)),
        new("sizes.frame-bytes-max", Bytes(MiB, ProtocolLimits.FrameBytesMost)),
        new("sizes.payload-bytes-max", Bytes(1, ProtocolLimits.PayloadListBytesMax - KiB)),
        new("sizes.page-bytes-max", Bytes(
            4 * KiB, ProtocolLimits.FrameBytesMost - GossipLimitOptions.PageHeadroom)),
        new("sizes.page-entries-max", Count(1, 64 * KiB)),
        new("sizes.credit-bytes", Bytes(MiB, GiB)),
        new("sizes.received-bytes-max", Bytes(MiB, GiB)),
        new("sizes.send-queue-bytes-max", Bytes(MiB, GiB)),
        new("sizes.send-burst-bytes-max", Bytes(0, GiB)),
        new("sizes.mailbox-max", Count(64, MiB)),
        new("sizes.connections-max", Count(1, 64 * KiB)),
        new("sizes.connections-per-address-max", Count(1, 64 * KiB)),
        new("sizes.loopback-limited", Switch),
        new("sizes.connections-per-identity-max", Count(1, 64 * KiB)),
        new("sizes.connections-per-process-max", Count(2, 64 * KiB)),
        new("sizes.handshakes-max", Count(1, 64 * KiB)),
        new("sizes.topics-per-peer-max", Count(1, MiB)),
        new("sizes.events-max", Count(1, MiB)),
        new("sizes.traces-max", Count(1, MiB)),
        new("sizes.metric-series-max", Count(1, MiB)),
        new("sizes.latest-memory-max", Bytes(0, PiB)),
        new("sizes.actor-failures-max", Count(1, 1000)),
        new("sizes.actor-snapshot-every", Count(1, GiB)),
        new("sizes.actor-snapshot-bytes-max", Bytes(1, GiB)),
        new("sizes.entities-live-max", Count(1, 16 * MiB)),
        new("sizes.entity-commands-max", Count(1, MiB)),
        new("sizes.publishes-max", Count(1, MiB)),
        new("sizes.trust-attestations-max", Count(64 * KiB, 16 * MiB)),
        new("reputation.half-life", Duration("1 s", "365 d")),
        new("reputation.ban-time", Duration("1 s", "365 d")),
        new("reputation.quarantine-score", Count(1, PointsMax)),
        new("reputation.ban-score", Count(1, PointsMax)),
        new("reputation.signature-wrong", Count(0, PointsMax)),
        new("reputation.protocol-abuse", Count(0, PointsMax)),
        new("reputation.promise-broken", Count(0, PointsMax)),
        new("reputation.flood", Count(0, PointsMax)),
        new("reputation.identities-max", Count(1, 64 * KiB)),
        new("reputation.reasons-max", Count(1, 1000)),
        new("rates.burst", Duration("10 ms", "1 m")),
        new("rates.peer-frames", Count(10, MiB)),
        new("rates.peer-bytes", Bytes(MiB, GiB)),
        new("rates.peer-entries", Count(1, MiB)),
        new("rates.peer-verifications", Count(1, MiB)),
        new("rates.verifications", Count(1, MiB)),
        new("rates.peer-rows", Count(1, 16 * MiB)),
        new("rates.peer-pulls", Count(1, MiB)),
        new("rates.peer-subscriptions", Count(1, MiB)),
        new("rates.peer-exchanges", Count(1, MiB)),
        new("discovery.exchange", Switch),
        new("discovery.connections", Count(1, 64 * KiB)),
        new("discovery.dials-max", Count(1, 64 * KiB)),
        new("discovery.peers-max", Count(1, 64 * KiB)),
        new("discovery.peers-per-source-max", Count(1, 64 * KiB)),
        new("discovery.interval", Duration("1 s", "1 h")),
        new("discovery.multicast", MulticastSwitch),
        new("anti-entropy.partners", Partners),
        new("anti-entropy.fanout", Fanout),
        new("anti-entropy.full-sync-percent", Count(0, 100)),
        new("anti-entropy.merkle-depth", Count(
            ReconciliationMethods.MerkleDepths[0], ReconciliationMethods.MerkleDepths[^1])),
        new("anti-entropy.method", Method),
        new("anti-entropy.topic-methods", ListOf<TopicMethod>(MethodOfTopic)),
        new("mesh.degree", Count(1, 64)),
        new("mesh.degree-min", Count(1, 64)),
        new("mesh.degree-max", Count(1, GossipMeshOptions.DegreeMaxMost)),
        new("mesh.outbound-min", Count(0, 64)),
        new("mesh.first-links", Count(1, 64)),
        new("mesh.sources", Count(1, 8)),
        new("mesh.heads-per-second", Count(1, 1000)),
        new("mesh.heads-burst", Count(1, 1000)),
        new("mesh.backoff", Duration("1 s", Units.Show(GossipMeshOptions.BackoffMost))),
        new("retention.keep", Age("0", "36500 d")),
        new("retention.keep-keys", Age("0", "36500 d")),
        new("retention.keep-deletions", Age("0", "36500 d")),
        new("retention.message-id-window", Age("1 s", "36500 d")),
        new("retention.topic-bytes-max", Quota(0, GossipRetentionOptions.BytesMost)),
        new("retention.bytes-max", Quota(0, GossipRetentionOptions.BytesMost)),
        new("retention.topics", ListOf<TopicLimits>(TopicLimitsSetting.Type)),
        new("retention.memory-keep", Age(Units.Show(MemoryLimits.KeepMin), "365 d")),
        new("retention.memory-topic-bytes-max", Bytes(64 << 10, PiB)),
        new("retention.memory-bytes-max", Bytes(64 << 10, PiB)),
        new("retention.grace", Age("0", "365 d")),
        new("retention.clock-grace", Age("1 m", "365 d")),
        new("retention.protected", ListOf<TopicRef>(Topic)),
        new("retention.archives", ListOf<Did>(Identity)),
        new("retention.delete-idle-logs", Switch),
        new("retention.delete-expired", Switch),
        new("retention.keep-unsent", Switch),
        new("retention.sweep-interval", Duration("100 ms", "1 h")),
        new("retention.entity-settle", Age("100 ms", "365 d")),
        new("fleet.second-hub", Identity.OrNull("the hub has one node")),
        new("fleet.common-topic", Switch),
        new("fleet.site-memory-topics", Switch),
        new("fleet.offline-warning", Duration("0", "365 d")),
        new("entities.wait-for-peers", Switch.OrNull("they wait for the first catch-up")),
        new("entities.count-commands-once", Switch),
        new("entities.verify", Switch),
        new("entities.forget-deleted", Age("0", "36500 d")),
    ];

    /// <summary>Whether data can be lost or exposed if a key or a section is ignored.</summary>
    public static bool GuardsData(string key) => key.Split('.')[0]
        is "data-directory" or "ephemeral-disk" or "database" or "shared-database" or "network"
        or "key-passphrase-file" or "members" or "member-secret" or "member-secret-file"
        or "members-only" or "topic-scopes" or "default-topic-scope" or "retention";

    /// <summary>Lists the options that are out of range, each by the last word of its key.
    /// </summary>
    public static IEnumerable<string> RefusalsOf(GossipOptions options) =>
        from key in All
        let reason = key.Type.Refusal(new SettingProperty<GossipOptions>(key.Name).Get(options))
        where reason is not null
        select $"{key.Name.Split('.')[^1]}: {reason}";
}
