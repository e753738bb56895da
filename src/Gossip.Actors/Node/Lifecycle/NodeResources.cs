using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Resources of a node, created or given: its directory, key, store and listening port. They are
/// opened before the actor system starts, so that a taken port is reported clearly.
/// </summary>
internal sealed class NodeResources : IAsyncDisposable
{
    /// <summary>Journal of an early build on Akka.NET, which cannot be read any more.</summary>
    private const string FormerJournal = "journal.db";

    /// <summary>
    /// Silence after which a connection is broken, if sessions may be silent for less: it may carry
    /// nothing but the heartbeats of Akka.Remote, every seven seconds (akka.conf).
    /// </summary>
    private static readonly TimeSpan ConnectionIdleMin = TimeSpan.FromSeconds(30);

    /// <summary>Time between two checks of the files, so that an idle node notices too.</summary>
    private static readonly TimeSpan FileCheckInterval = TimeSpan.FromSeconds(5);

    private readonly DataDirectory? _directory;
    private readonly bool _ownsStore;
    private ITimer? _fileChecks;

    private NodeResources(
        DataDirectory? directory, ISigner signer, PendingKeyFile? pendingKey, IEntryStore store,
        bool ownsStore, ITransport transport, IListener? listener)
    {
        (_directory, Signer, PendingKey) = (directory, signer, pendingKey);
        (Store, _ownsStore, Transport, Listener) = (store, ownsStore, transport, listener);
        Files = StoreFeatures.Of(store).Database?.Watch ?? new();
        if (directory is not null)
        {
            Files.Add(Path.Combine(directory.Path, DataDirectory.LockFile));
        }

        if (pendingKey is not null)
        {
            Files.Add(pendingKey.WatchKey(signer.Self));
        }
    }

    public ISigner Signer { get; }

    /// <summary>File for the next key; null where the node cannot replace its key.</summary>
    public PendingKeyFile? PendingKey { get; }

    public IEntryStore Store { get; }

    /// <summary>The files that must stay in place while the node runs.</summary>
    public FileWatch Files { get; }

    public ITransport Transport { get; }

    public IListener? Listener { get; }

    /// <summary>The transport with all routes to peers.</summary>
    public ITransport DialingTransport => Routes?.All ?? Transport;

    private IStoreProvider? Provider { get; init; }

    private (ITransport All, IListener Further)? Routes { get; init; }

    /// <summary>Returns a listener for all routes from peers; null if there is none.</summary>
    public IListener? JoinListeners() => Listener is not null && Routes is var (_, further)
        ? new JoinedListener(Listener, further)
        : Listener ?? Routes?.Further;

    /// <exception cref="GossipException">directory-…, key-…, store-…, address-…: with what to do.
    /// </exception>
    public static async Task<NodeResources> PrepareAsync(
        GossipOptions options,
        GossipDependencies parts,
        IStoreProvider? provider,
        bool isOwn,
        TimeProvider time,
        CancellationToken stop)
    {
        if (parts is { Transport: null, Signer: not (null or P256Signer) }
            or { Transport: not null, Signer: null })
        {
            throw new GossipException(
                "key-uncertified",
                $"The signer ({parts.Signer?.GetType().Name ?? "no key"}) does not match the "
                + $"transport ({parts.Transport?.GetType().Name ?? "the default"}). Peers ban a "
                + "node that signs with a key other than the one its transport authenticates with. "
                + "Supply a P256Signer, or both a signer and a transport with the same key.");
        }

        var directory = options.DataDirectory is { } path ? DataDirectory.Open(path) : null;
        if (provider is not null)
        {
            return await PrepareFromAsync(provider, options, parts, directory, isOwn, time, stop)
                .ConfigureAwait(false);
        }

        var hasNewKey = parts.Signer is null
            && (directory is null || !File.Exists(Path.Combine(directory.Path, KeyFile.Name)));
        IEntryStore? store = null;
        try
        {
            var own = parts.Signer as P256Signer
                ?? (directory is null
                    ? P256Signer.Generate()
                    : KeyFile.LoadOrCreate(directory.Path, PassphraseOf(options, parts)));
            var hasRunBefore = directory is not null && parts.Signer is null && !hasNewKey
                && !UnusedKeyMark.Applies(directory.Path, own.Self);
            store = parts.Store ?? await OpenStoreAsync(
                    directory?.Path, options.Database, hasRunBefore, parts, time, stop)
                .ConfigureAwait(false);
            if (directory is not null)
            {
                UnusedKeyMark.Remove(directory.Path);
            }

            var transport = parts.Transport
                ?? parts.CreateTransport(options, own, TimesOf(options), time);
            return new(
                directory,
                parts.Signer ?? own,
                directory is null || parts.Signer is not null
                    ? null
                    : new(directory.Path, PassphraseOf(options, parts), time),
                store,
                parts.Store is null || StoreFeatures.Of(store).IsReadOnly,
                transport,
                options.Listen is { } address
                    ? await ListenAsync(transport, address, directory?.Path, isOwn, time, stop)
                        .ConfigureAwait(false)
                    : null)
            {
                HasNewKey = hasNewKey,
            };
        }
        catch (Exception e)
        {
            if (store is not null && parts.Store is null)
            {
                await store.DisposeAsync().ConfigureAwait(false);
            }

            directory?.Dispose();
            if (e is StoreException)
            {
                throw CallErrors.Of(e);
            }

            throw;
        }
    }

    /// <summary>Whether the key was generated at this start, and so has written nothing.</summary>
    public bool HasNewKey { get; private init; }

    /// <summary>Logs problems of the data directory, now and while the node runs.</summary>
    public void Report(ILogger logger, IStoreObserver observer, TimeProvider time)
    {
        var features = StoreFeatures.Of(Store);
        Files.Observer = observer;
        features.Database?.Observer = observer;
        if (_directory is not null)
        {
            _fileChecks = time.CreateTimer(
                _ => Files.CheckAll(), null, FileCheckInterval, FileCheckInterval);
        }

        if (features.DescribeMissing() is [_, ..] missing)
        {
            logger.StoreLacksFeatures(Store.GetType().Name, string.Join(", ", missing));
        }

        if (features.Database is { Upgrade: { HasMigrated: true } upgrade })
        {
            logger.StoreMigrated(upgrade.From, upgrade.To);
        }

        if (features.Database is { MovedReason: { } moved })
        {
            logger.StoreMoved(moved);
        }

        if (features.Database is { PlacementNotice: { } notice })
        {
            logger.TablesPlaced(notice);
        }

        if (Signer is P256Signer { Warning: { } warning })
        {
            logger.KeyFileNeedsAttention(warning);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_fileChecks is not null)
        {
            await _fileChecks.DisposeAsync().ConfigureAwait(false);
        }

        await CloseAsync(Listener).ConfigureAwait(false);
        await CloseAsync(Routes?.Further).ConfigureAwait(false);
        if (_ownsStore)
        {
            await Store.DisposeAsync().ConfigureAwait(false);
        }

        await CloseAsync(Provider).ConfigureAwait(false);
        _directory?.Dispose();
    }

    private static async Task CloseAsync(IAsyncDisposable? resource)
    {
        if (resource is not null)
        {
            await resource.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static async Task<NodeResources> PrepareFromAsync(
        IStoreProvider provider, GossipOptions options, GossipDependencies parts,
        DataDirectory? directory, bool isOwn, TimeProvider time, CancellationToken stop)
    {
        IEntryStore? store = null;
        try
        {
            (var key, var isNewKey, store) =
                await provider.OpenAsync(PassphraseOf(options, parts), stop).ConfigureAwait(false);
            var transport = parts.CreateTransport(options, key, TimesOf(options), time);
            var listener = options.Listen is not { } address ? null
                : options.MayChangePort
                    ? await ListenOnAnyPortAsync(transport, address, time, stop)
                        .ConfigureAwait(false)
                : await ListenAsync(transport, address, null, isOwn, time, stop)
                    .ConfigureAwait(false);
            return new(directory, key, null, store, true, transport, listener)
            {
                Provider = provider,
                Routes = provider.OpenRoutes(transport, TimesOf(options)),
                HasNewKey = isNewKey,
            };
        }
        catch (Exception e)
        {
            await CloseAsync(store).ConfigureAwait(false);
            await provider.DisposeAsync().ConfigureAwait(false);
            directory?.Dispose();
            if (e is StoreException)
            {
                throw CallErrors.Of(e);
            }

            throw;
        }
    }

    /// <summary>Prefers the port of an address, which a firewall rule can name.</summary>
    private static async Task<IListener> ListenOnAnyPortAsync(
        ITransport transport, string address, TimeProvider time, CancellationToken stop)
    {
        try
        {
            return await transport.ListenAsync(address, stop).ConfigureAwait(false);
        }
        catch (TransportException)
        {
            var any = $"{HostAndPort.Parse(address) with { Port = 0 }}";
            return await ListenAsync(transport, any, null, isOwn: true, time, stop)
                .ConfigureAwait(false);
        }
    }

    private static async Task<IEntryStore> OpenStoreAsync(
        string? directory, string? database, bool hasRunBefore, GossipDependencies parts,
        TimeProvider time, CancellationToken stop)
    {
        if (database is not null)
        {
            return directory is null || !File.Exists(Path.Combine(directory, SqliteStore.FileName))
                ? await PostgresStart.RetryAsync(
                        () => PostgresStore.OpenAsync(
                            database, directory, hasRunBefore, time, parts.StartLogger,
                            parts.Copies, stop),
                        store => store.DisposeAsync(), parts.DatabaseWait, parts.StartLogger, stop)
                    .ConfigureAwait(false)
                : throw new GossipException(
                    "directory-unusable",
                    $"{directory} has entries in {SqliteStore.FileName}, which is not read when a "
                    + "database is set. Make sure that a peer has them all (gossip sync), and then "
                    + "move the file away. The node fetches the entries from its peers.");
        }

        if (directory is null)
        {
            return new MemoryStore();
        }

        if (File.Exists(Path.Combine(directory, PostgresStore.EpochFileName)))
        {
            throw new GossipException(
                "directory-unusable",
                $"The node in {directory} keeps its entries in PostgreSQL, but gossip.database is "
                + $"not set. Set it, or delete {PostgresStore.EpochFileName} in that directory to "
                + "start over with SQLite.");
        }

        if (File.Exists(Path.Combine(directory, FormerJournal)))
        {
            throw new GossipException(
                "directory-unusable",
                $"{directory} has entries in Akka's journal ({FormerJournal}), which this version "
                + "cannot read. Start with an empty directory, and the node fetches the entries "
                + $"from its peers. To keep the node's identity, copy {KeyFile.Name} into that "
                + "directory.");
        }

        return await SqliteStore.OpenAsync(directory, hasRunBefore, time, stop)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Listens for peers. If the port is taken, a node in its own process fails to start; in an
    /// application it listens later.
    /// </summary>
    private static async Task<IListener> ListenAsync(
        ITransport transport, string address, string? directory, bool isOwn, TimeProvider time,
        CancellationToken stop)
    {
        try
        {
            return await LastPort.ListenAsync(transport, address, directory, stop)
                .ConfigureAwait(false);
        }
        catch (TransportException e) when (!isOwn && HostAndPort.Parse(address).Port > 0)
        {
            return new LateListener(transport, address, e.Message, time);
        }
        catch (TransportException e)
        {
            throw new GossipException("address-unusable", e.Message, e);
        }
    }

    private static GossipTimeoutOptions TimesOf(GossipOptions options) => options.Times with
    {
        IdleTimeout = options.Times.IdleTimeout > ConnectionIdleMin
            ? options.Times.IdleTimeout
            : ConnectionIdleMin,
    };

    private static Passphrase? PassphraseOf(GossipOptions options, GossipDependencies parts) =>
        options.KeyPassphraseFile is { } path ? Passphrase.FromFile(path) : parts.KeyPassphrase;
}
