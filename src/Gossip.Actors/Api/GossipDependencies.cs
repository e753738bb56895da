using System.Reflection;
using Akka.Actor;
using Gossip.Actors.Discovery;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Tunnels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Actors;

/// <summary>
/// Components that an application supplies; those that are null are created from the options.
/// </summary>
public sealed record GossipDependencies
{
    /// <summary>Store for entries. The application disposes of it, after the node.</summary>
    public IEntryStore? Store { get; init; }

    /// <summary>Transport to peers; needs the <see cref="Signer"/> that it proves.</summary>
    public ITransport? Transport { get; init; }

    /// <summary>
    /// The node's identity. Peers know a node by the key of its TLS certificate, which only
    /// <see cref="P256Signer"/> can make: other implementations need a
    /// <see cref="Transport"/> that proves the same key.
    /// </summary>
    public ISigner? Signer { get; init; }

    /// <summary>
    /// Passphrase that decrypts the key in the data directory, or encrypts a new one.
    /// <see cref="GossipOptions.KeyPassphraseFile"/> takes precedence.
    /// </summary>
    public Passphrase? KeyPassphrase { get; init; }

    /// <summary>
    /// Replaces <see cref="GossipOptions.SharedDatabase"/>, for example if the password is a token
    /// that rotates. The node opens its own connections with the source's settings and current
    /// password. If those would lack its root certificate or password, it keeps up to 8 connections
    /// of the source's pool. The application disposes of the source, after the node.
    /// </summary>
    public NpgsqlDataSource? SharedDatabase { get; init; }

    /// <summary>Message types that can be published and read, in addition to bytes.</summary>
    public MessageTypes Messages { get; init; } = new();

    /// <summary>Source of trust scores, instead of the graph of attestations.</summary>
    public ITrustSource? Trust { get; init; }

    /// <summary>
    /// Sources of peers' addresses, in addition to the bootstrap list, the cluster and the LAN.
    /// </summary>
    public IReadOnlyList<IPeerSource> PeerSources { get; init; } = [];

    /// <summary>
    /// HOCON with <c>akka { … }</c> for the node's own actor system; overrides the defaults.
    /// </summary>
    public string Akka { get; init; } = "";

    /// <summary>Each completes when the host has started some registered consumers.</summary>
    internal IEnumerable<Task> ConsumerStarts { get; init; } = [];

    /// <inheritdoc cref="NodeJobs.Decorate"/>
    internal Func<Job, Job> DecorateJob { get; init; } = job => job;

    /// <summary>
    /// Creates the transport if <see cref="Transport"/> is null. Unlike that property, it lets a
    /// simulated node keep its key in its data directory.
    /// </summary>
    internal Func<GossipOptions, P256Signer, GossipTimeoutOptions, TimeProvider, ITransport>
        CreateTransport
    { get; init; } = BuiltInTransport.Create;

    /// <summary>Secures links through the database. A simulated node has no TLS.</summary>
    internal Func<GossipOptions, P256Signer, TimeProvider, ITunnelSecurity> CreateTunnelSecurity
    { get; init; } = (options, keys, time) => new TunnelTls(keys, options.TlsVersion, time);

    /// <summary>The default of <see cref="GossipOptions.ApplicationName"/>, if there is a host.
    /// </summary>
    internal string? HostName { get; init; }

    /// <summary>Whether the node is part of a .NET host, and so one of its instances.</summary>
    internal bool IsHosted { get; init; }

    /// <summary>Returns how long the host waits for its services to stop, if there is one.
    /// </summary>
    internal Func<ActorSystem, TimeSpan?> FindHostTime { get; init; } = _ => null;

    /// <summary>Null unless a host gives the application an environment.</summary>
    internal CopyGuard? Copies { get; init; }

    /// <summary>The node neither dials nor handles anything before this task has succeeded.
    /// </summary>
    internal Task StartGate { get; init; } = Task.CompletedTask;

    /// <summary>Replaces the connection to the shared database, in a test.</summary>
    internal Func<SeatUser, ISeatRegistry>? CreateSeatRegistry { get; init; }

    /// <summary>How long the start waits for PostgreSQL. Tests of refusals shorten it.</summary>
    internal TimeSpan DatabaseWait { get; init; } = PostgresStart.DefaultWait;

    /// <summary>Gets the messages from before the node exists, and those of its connections.
    /// </summary>
    internal ILogger StartLogger { get; init; } = NullLogger.Instance;

    /// <summary>Whether the command has just created the secret, so that no peer has it.</summary>
    internal bool IsSecretNew { get; init; }

    /// <summary>Whether a test knows that no other node has a group, by its topic and its name.
    /// </summary>
    internal Func<string, string, bool> IsFirstInGroup { get; init; } = (_, _) => false;

    /// <summary>The topics to which actors will be attached once the node has started.</summary>
    internal IReadOnlyList<string> ActorTopics { get; init; } = [];

    /// <summary>Returns <see cref="GossipOptions.ApplicationName"/> or its default.</summary>
    internal string? NameApplication(GossipOptions options) =>
        options.ApplicationName ?? HostName ?? Assembly.GetEntryAssembly()?.GetName().Name;
}
