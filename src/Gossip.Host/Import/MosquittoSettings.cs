using System.Collections.Frozen;
using static Gossip.Host.Import.SettingScope;

namespace Gossip.Host.Import;

/// <summary>The settings of Mosquitto 1.6 to 2.1.</summary>
internal static class MosquittoSettings
{
    private const string NoPlugins = "The node has no plugins, and this one can decide on access.";
    private const string NoProxy = "The node does not support the PROXY protocol.";
    private const string ZeroLengthIds = "The node gives an id to each client that sends none.";
    private const string Ids = "The node chooses the ids of clients that send none by itself.";

    private static readonly MosquittoSetting Unknown = new(
        Broker, "This setting is unknown, so it might restrict access.", Restricts: true);

    private static readonly MosquittoSetting OfPlugin = new(Broker, "The node has no plugins.");

    /// <summary>The note on its first line, connection, stands for the whole bridge.</summary>
    private static readonly MosquittoSetting OfBridge = new(Broker);

    private static readonly (string Names, MosquittoSetting Setting)[] Mapped =
    [
        ("port bind_address", new(DefaultListener)),
        ("listener protocol socket_domain max_connections listener_allow_anonymous certfile "
            + "keyfile cafile capath crlfile tls_version ciphers require_certificate "
            + "disable_client_cert_date_checks "
            + "use_identity_as_username use_subject_as_username use_username_as_clientid",
            new(Listener)),
        ("password_file acl_file allow_anonymous", new(Security)),
        ("include_dir per_listener_settings connection_messages global_max_connections "
            + "global_max_clients message_size_limit max_packet_size max_keepalive "
            + "persistent_client_expiration max_queued_bytes", new(Broker)),
    ];

    private static readonly (string Names, MosquittoSetting Setting)[] Restricting =
    [
        ("plugin auth_plugin", new(Security, NoPlugins)),
        ("global_plugin", new(Broker, NoPlugins)),
        ("plugin_use", new(Listener, NoPlugins)),
        ("psk_hint", new(Listener, "The node has no TLS with pre-shared keys.")),
        ("mount_point", new(Listener, "The node cannot confine a listener to a prefix.")),
        ("clientid_prefixes", new(Broker, "The node cannot admit clients by their ids.")),
        ("bind_interface", new(Listener,
            "The node listens on addresses, not on interfaces. Give the listener an address.")),
        ("websockets_origin", new(Listener,
            "The node checks mqtt.origins only for some clients, and always admits pages on "
            + "loopback.")),
        ("enable_proxy_protocol", new(Listener, NoProxy)),
        ("proxy_protocol_v2_require_tls", new(Listener, NoProxy, Same: "false")),
        ("tls_keyform", new(Listener, "The node reads its key from a PEM file.", Same: "pem")),
    ];

    private static readonly (string Names, MosquittoSetting Setting)[] Missed =
    [
        ("connection", new(Broker,
            "The messages of this bridge stop flowing, because the node opens no bridges. Let the "
            + "other broker connect to the node, or keep a Mosquitto that connects to both.")),
        ("queue_qos0_messages", new(Broker,
            "The node keeps no QoS 0 messages for absent clients.", Same: "false")),
        ("upgrade_outgoing_qos", new(Broker,
            "The node never raises the QoS of a message, so a subscriber can miss those with QoS "
            + "0. Let the publishers use QoS 1.", Same: "false")),
        ("http_dir", new(Listener, "The node serves no files. Move them to a web server.")),
    ];

    private static readonly (string Names, MosquittoSetting Setting)[] Dropped =
    [
        ("pid_file user", new(Broker, "Leave this to the service manager that starts the node.")),
        ("log_dest log_facility log_timestamp log_timestamp_format log_type websockets_log_level",
            new(Broker, "The node logs to standard error, in its own format.")),
        ("persistence retained_persistence", new(Broker,
            "The node stores messages and sessions unless you start it with --memory.",
            Same: "true")),
        ("persistence_file persistence_location", new(Broker,
            "The node has its own store in data-directory, and does not read Mosquitto's.")),
        ("autosave_interval autosave_on_changes",
            new(Broker, "The node stores each message before it acknowledges it.")),
        ("max_queued_messages", new(Broker, "The node limits queues by mqtt.queue-bytes-max.")),
        ("max_inflight_messages max_inflight_bytes",
            new(Broker, "The node sends a client up to 256 unacknowledged messages or 1 MiB.")),
        ("allow_duplicate_messages", new(Broker,
            "The node sends one copy, however many subscriptions match.", Same: "false")),
        ("set_tcp_nodelay", new(Broker, "The node always sets TCP_NODELAY.", Same: "true")),
        ("check_retain_source", new(Broker,
            "The node keeps a retained message when its publisher loses its rights.",
            Same: "false")),
        ("sys_interval", new(Broker, "The node always offers $SYS, at its own interval.")),
        ("memory_limit packet_buffer_size websockets_headers_size retain_expiry_interval",
            new(Broker, "The node manages its memory by itself.")),
        ("retry_interval store_clean_interval ffdc_output max_log_entries trace_level trace_output",
            new(Broker, "Mosquitto ignores this setting too.")),
        ("enable_control_api", new(Broker, "The node has an HTTP API instead.", Same: "false")),
        ("plugin_load auth_plugin_deny_special_chars", OfPlugin),
        ("psk_file", new(Security, "The node has no TLS with pre-shared keys.")),
        ("allow_zero_length_clientid", new(Security, ZeroLengthIds, Same: "true")),
        ("auto_id_prefix", new(Security, Ids)),
        ("listener_auto_id_prefix", new(Listener, Ids)),
        ("retain_available", new(Broker, "The node cannot refuse retained messages.",
            Same: "true")),
        ("max_qos maximum_qos", new(Listener, "The node offers every QoS.", Same: "2")),
        ("accept_protocol_versions", new(Listener, "The node accepts every version of MQTT.")),
        ("max_topic_alias max_topic_alias_broker",
            new(Listener, "The node accepts 16 topic aliases from a client, and sends none.")),
        ("ciphers_tls1.3", new(Listener, "With TLS 1.3, the node offers AES-GCM and ChaCha20.")),
        ("dhparamfile", new(Listener, "The node exchanges keys with ECDHE or RSA, but not DHE.")),
        ("tls_engine tls_engine_kpass_sha1", new(Listener, "The node uses no OpenSSL engine.")),
        ("address addresses topic cleansession clientid idle_timeout keepalive_interval "
            + "local_cleansession local_clientid local_password local_username notification_topic "
            + "notifications notifications_local_only password remote_clientid remote_password "
            + "remote_username restart_timeout round_robin start_type threshold try_private "
            + "username", OfBridge),
    ];

    private static readonly FrozenDictionary<string, MosquittoSetting> ByName = Restricting
        .Select(row => row with { Setting = row.Setting with { Restricts = true } })
        .Concat(Missed.Select(row => row with { Setting = row.Setting with { IsMissed = true } }))
        .Concat(Mapped)
        .Concat(Dropped)
        .SelectMany(row => row.Names.Split(' ').Select(name => (Name: name, row.Setting)))
        .ToFrozenDictionary(row => row.Name, row => row.Setting, StringComparer.Ordinal);

    public static MosquittoSetting Of(MosquittoLine line) =>
        ByName.GetValueOrDefault(line.Name) ?? line.Name.Split('_') switch
        {
            ["bridge", _, ..] => OfBridge,
            ["auth" or "plugin", "opt", ..] => OfPlugin,
            _ => Unknown,
        };
}
