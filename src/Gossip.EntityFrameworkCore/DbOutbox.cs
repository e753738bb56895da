using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore;

/// <summary>What the contexts of one class share with their relay in one process.</summary>
internal sealed class DbOutbox
{
    private readonly IServiceProvider _services;
    private readonly TimeProvider? _time;
    private readonly Lazy<NodelessSerializer?> _nodeless;

    public DbOutbox(string name, Type context, DbOutboxOptions options, IServiceProvider services)
    {
        ContextType = context;
        _services = services;
        Name = name;
        Options = options;
        _time = services.GetService<TimeProvider>();
        _nodeless = new(services.GetService<NodelessSerializer>);
        Logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(OutboxLog.Category);
        Commits = new(this);
        Monitor = new(this);
        Clock = new(this);
        Tokens = new(this);
        Copies = new(this, services.GetService<HostBuilderContext>());
    }

    public string Name { get; }

    public Type ContextType { get; }

    public DbOutboxOptions Options { get; }

    /// <summary>Whether this process only saves rows, which other processes publish.</summary>
    /// <exception cref="InvalidOperationException">Its registrations conflict.</exception>
    public bool IsNodeless => _nodeless.Value is not null;

    /// <summary>The time that <see cref="Node"/> trusts, or else that of the process.</summary>
    public TimeProvider Time =>
        field ??= IsNodeless ? Clocks.Of(_services) : Clocks.Of(Node, _time);

    public ILogger Logger { get; }

    public CommitInterceptor Commits { get; }

    public OutboxMonitor Monitor { get; }

    /// <summary>The first use starts the node, which a migration must not do.</summary>
    public GossipNode Node => field ??= RequireOfNode<GossipNode>();

    public OutboxClock Clock { get; }

    public TokenAges Tokens { get; }

    public CopyCheck Copies { get; }

    public DatabaseWatch Databases { get; } = new();

    /// <summary>
    /// Whether relays go on before their published rows are deleted. They know those rows by their
    /// ids, so <see cref="DatabaseCheck"/> allows it only if the table never reuses an id.
    /// </summary>
    public bool DefersDeletions { get; set; }

    /// <summary>The work of <see cref="BeginPreparation"/>, which may fail.</summary>
    public Task Preparation { get; private set; } = Task.CompletedTask;

    /// <exception cref="InvalidOperationException">The context is not set up.</exception>
    public static DbOutbox Of(DbContext db)
    {
        ArgumentNullException.ThrowIfNull(db);
        RequireTables(db);
        return Find(db.GetService<IDbContextOptions>())
            ?? throw new InvalidOperationException(
                $"This context has no outbox. Call services.AddGossipOutbox<{db.GetType().Name}>"
                + "(), and get the context from those services. Its constructor must pass its "
                + "DbContextOptions to the base class.");
    }

    public static DbOutbox? Find(IDbContextOptions options) => options
        .FindExtension<CoreOptionsExtension>()?.Interceptors?.OfType<CommitInterceptor>()
        .FirstOrDefault()?.Outbox;

    /// <summary>Returns a service that is registered with the node.</summary>
    /// <exception cref="InvalidOperationException">There is no node.</exception>
    public T RequireOfNode<T>() => _services.GetService<T>() ?? throw new InvalidOperationException(
        $"The outbox of {Name} has no node. Call services.AddGossip(…), or AddGossipNode() with "
        + "Akka.Hosting. In a job that leaves its messages to other instances, call "
        + "services.AddGossipMessages() instead.");

    /// <inheritdoc cref="GossipNode.Serialize"/>
    public SerializedMessage Serialize(string topic, OutgoingMessage message) =>
        _nodeless.Value?.Serialize(topic, message) ?? Node.Serialize(topic, message);

    /// <summary>
    /// Builds the model and translates a query. The first time, that takes about as long as the
    /// start of the node, and the relay needs both. The node waits only for the check for a copy.
    /// </summary>
    public Task BeginPreparation()
    {
        Preparation = Task.Run(() => UseContextAsync(
            db => Task.FromResult(OutboxBacklog.SelectTopics(db, now: 0).ToQueryString())));
        return Copies.ThrowIfRefusedAsync();
    }

    /// <summary>Runs background work with a context of its own.</summary>
    public async Task<T> UseContextAsync<T>(Func<DbContext, Task<T>> work)
    {
        QuietLogs.Begin();
        var scope = _services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var db = (DbContext)scope.ServiceProvider.GetRequiredService(ContextType);
            RequireTables(db);
            return await new SingleAttempt(db).ExecuteAsync(() => work(db)).ConfigureAwait(false);
        }
    }

    /// <summary>The same for work without a result.</summary>
    public Task UseContextAsync(Func<DbContext, Task> work) => UseContextAsync(async db =>
    {
        await work(db).ConfigureAwait(false);
        return true;
    });

    /// <summary>The same for work that must not fall behind the application's writes.</summary>
    public Task<T> UseWritingContextAsync<T>(Func<DbContext, Task<T>> work) =>
        UseContextAsync(db => SqliteWriteLock.RunEagerlyAsync(db, () => work(db)));

    private static void RequireTables(DbContext db)
    {
        if (db.Model.FindEntityType(typeof(OutboxMessage)) is null)
        {
            throw new InvalidOperationException(
                $"The model of {db.GetType().Name} lacks the tables of the outbox. Call "
                + "AddGossipTables() in OnModelCreating, and add a migration.");
        }
    }
}
