using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Releases;

/// <summary>
/// An application with an outbox and an inbox on the hub of a fixture. It shares the hub's
/// PostgreSQL database, or has a SQLite file beside the data directory. The release writer compiles
/// this file against 0.3.0 and later releases.
/// </summary>
internal sealed class ReleaseApplication : IAsyncDisposable
{
    /// <summary>With a timeout, the relay would ignore an order token that it misreads.</summary>
    private static readonly DbOutboxOptions Outbox =
        new() { HandoverTimeout = Timeout.InfiniteTimeSpan };

    private readonly IHost _host;
    private readonly IServiceScope _scope;
    private bool _isStarted;

    public ReleaseApplication(ReleaseHub hub)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services.AddSingleton<TimeProvider>(hub.Clock);
        services.AddGossip(hub.Options);
        if (hub.Database is { } database)
        {
            AddContext<PostgresReleaseContext>(services, db => db.UseNpgsql(database));
        }
        else
        {
            var file = Path.Combine(hub.Folder, "sales.db");
            var connection = $"Data Source={file};Pooling=false;Default Timeout=120";
            AddContext<SqliteReleaseContext>(services, db => db.UseSqlite(connection));
        }

        _host = builder.Build();
        _scope = _host.Services.CreateScope();
    }

    /// <summary>The first use starts the node, but not the relay.</summary>
    public GossipNode Node => _host.Services.GetRequiredService<GossipNode>();

    public DbContext Db => _scope.ServiceProvider.GetRequiredService<ReleaseContext>();

    public async Task StartRelayAsync()
    {
        await _host.StartAsync();
        _isStarted = true;
    }

    public Task WaitForRowsAsync(int count) => ReleaseHub.UntilAsync(
        $"the outbox has {count} rows",
        async () => await Db.Set<OutboxMessage>().CountAsync() == count);

    public async ValueTask DisposeAsync()
    {
        _scope.Dispose();
        if (_isStarted)
        {
            await _host.StopAsync();
        }

        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private static void AddContext<TContext>(
        IServiceCollection services, Action<DbContextOptionsBuilder> configure)
        where TContext : ReleaseContext => services
        .AddDbContext<TContext>(configure)
        .AddScoped<ReleaseContext>(provider => provider.GetRequiredService<TContext>())
        .AddGossipOutbox<TContext>(Outbox);
}
