using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>
/// The PostgreSQL servers of a trial, and how the instances reach them. As with a provider, a
/// managed database has one address, a streaming standby and an ordinary role for the services.
/// </summary>
internal sealed class SeatServers(SeatSettings settings) : IAsyncDisposable
{
    public const string Role = "service";

    /// <summary>
    /// Gossip cannot replace the connections of the application's own pool. These settings let
    /// the application leave a server that is silent or read-only, and free its locks there.
    /// </summary>
    private const string PoolSettings = "Command Timeout=10;Connection Lifetime=10;"
        + "Connection Idle Lifetime=10;Options=-c idle_in_transaction_session_timeout=20s";

    private readonly List<PostgresServer> _all = [];
    private volatile PostgresServer _primary = new();
    private PostgresServer? _standby;
    private DatabaseProxy? _proxy;

    /// <summary>The server to which new connections lead.</summary>
    public PostgresServer Primary => _primary;

    public PostgresServer Standby => _standby ?? throw NotManaged;

    public DatabaseProxy Proxy => _proxy ?? throw NotManaged;

    public string Version { get; private set; } = "";

    /// <summary>The connection string of the nodes. In odd seeds, its statements never time out.
    /// </summary>
    public string ForNodes => _proxy is null ? Primary.DefaultDatabase
        : settings.Seed % 2 == 1 ? $"{ThroughProxy};Command Timeout=0"
        : ThroughProxy;

    /// <summary>The connection string of the services' own tables.</summary>
    public string ForTables =>
        _proxy is null ? Primary.DefaultDatabase : $"{ThroughProxy};{PoolSettings}";

    private static InvalidOperationException NotManaged => new("The database is not managed.");

    private string ThroughProxy =>
        $"Host={Proxy.Address.Address};Port={Proxy.Address.Port};Database=postgres;Username={Role}";

    public async Task StartAsync()
    {
        await Primary.InitializeAsync();
        _all.Add(Primary);
        Version = $"{await Primary.QueryAsync("SHOW server_version")}";
        if (settings.IsManaged)
        {
            await Primary.QueryAsync(
                $"CREATE ROLE {Role} LOGIN; GRANT CREATE ON DATABASE postgres TO {Role}");

            // A standby that is cut off for a while must find the log that it has missed.
            await Primary.ConfigureAsync("wal_keep_size", "256MB");
            _proxy = new(() => Primary.Socket);
            await AddStandbyAsync();
        }
    }

    /// <summary>Makes the standby the primary, and leads new connections to it.</summary>
    public async Task PromoteAsync()
    {
        await Standby.PromoteAsync();
        _primary = Standby;
    }

    /// <summary>Removes the former primary, and gives the new one a standby.</summary>
    public async Task ReplaceAsync(PostgresServer former)
    {
        _all.Remove(former);
        await former.DisposeAsync();
        await AddStandbyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _proxy?.Dispose();
        await Task.WhenAll(_all.Select(server => server.DisposeAsync()));
    }

    private async Task AddStandbyAsync()
    {
        _standby = await Primary.CreateStandbyAsync();
        _all.Add(_standby);
    }
}
