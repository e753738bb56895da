using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Samples.EntityFrameworkCore;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>
/// Three services with a database and an outbox each. Orders go from ordering through payment to
/// shipping, while one customer is erased.
/// </summary>
[Slow]
[Row("G57")]
public sealed class CustomerErasureTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string Address = "7 Secret Lane";
    private const int Rounds = 12;

    private static readonly string[] Others = ["bob", "eve", "joe", "kim"];

    private readonly List<(IHost Host, string Database)> _services = [];
    private readonly ConcurrentQueue<Order> _shipped = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_services.Select(service => service.Host.StopAsync()));
        _services.ForEach(service => service.Host.Dispose());
    }

    [PostgresFact]
    public async Task One_call_for_each_topic_erases_a_customer_and_all_other_orders_finish()
    {
        var once = new ConsumerGroupOptions { MaxAttempts = 1 };
        var ordering = await StartAsync("ordering", _ => { });
        var payment = await StartAsync(
            "payment", gossip => gossip.WithConsumerGroup<Paying, Order>("placed", "pay", once));
        var shipping = await StartAsync(
            "shipping", gossip => gossip.WithConsumerGroup<Shipping, Order>("paid", "ship", once));
        await PlaceAsync(0, Rounds / 2, ["ann", .. Others]);
        await SaveAsync(db =>
        {
            var later = new PublishOptions { PartitionKey = "ann", Delay = TimeSpan.FromDays(1) };
            db.Publish("placed", OrderOf("ann", -1), new() { PartitionKey = "ann" });
            db.Publish("placed", OrderOf("ann", 100), later);
            db.Publish("placed", OrderOf("ann", 101), later with { DelayKey = "reminder" });
            db.Publish("placed", OrderOf("bob", 100), later with { PartitionKey = "bob" });
        });
        await UntilAsync(() => _shipped.Count == Rounds / 2 * (Others.Length + 1));
        await Cluster.UntilAsync(
            async () => (await ordering.Groups.FindAsync("placed", "pay"))?.DeadLetters == 1,
            () => "There is no dead letter.");
        Assert.DoesNotContain(0, await CountAllAsync());
        await Cluster.UntilAsync(
            async () => await CountRowsAsync("\"NotBefore\" > 0") == 3, () => "A row is due.");

        var load = PlaceAsync(Rounds / 2, Rounds, Others);
        var erased = await ordering.EraseAsync("placed", "ann");
        await payment.EraseAsync("paid", "ann");
        await load;

        Assert.Equal(((Rounds / 2) + 1, 2), (erased.Messages, erased.DelayedMessages));
        await Cluster.UntilAsync(
            async () => (await CountAllAsync()).Sum() == 0, () => "The address remains.");
        await UntilAsync(() => _shipped.Count(o => o.Customer != "ann") == Rounds * Others.Length);
        AssertInOrder(_shipped.Where(order => order.Customer != "ann"));
        Assert.Equal(1, await CountRowsAsync("\"NotBefore\" > 0"));
        ConcurrentQueue<Order> again = [];
        await using var audit = await shipping.Groups.JoinAsync<Order>(
            "paid", "audit", async (message, _) => again.Enqueue(message.Value));
        await shipping.Groups.WaitUntilIdleAsync("paid", "audit");
        AssertInOrder(again);
    }

    private static Order OrderOf(string customer, int number) =>
        new(customer, number, customer == "ann" ? Address : "1 Main Street");

    private static Task UntilAsync(Func<bool> condition) =>
        Cluster.UntilAsync(async () => condition(), () => "Orders are missing.");

    private static void AssertInOrder(IEnumerable<Order> orders) => Assert.Equal(
        Others.SelectMany(name => Enumerable.Range(0, Rounds).Select(n => OrderOf(name, n))),
        orders.OrderBy(order => order.Customer, StringComparer.Ordinal));

    /// <summary>Counts the rows of all tables that have the address, as text or as bytes.</summary>
    private static async Task<int> CountAsync(string database)
    {
        var hex = Convert.ToHexStringLower(System.Text.Encoding.UTF8.GetBytes(Address));
        var query = await PostgresServer.QueryAsync(
            database,
            "SELECT string_agg(format('SELECT t::text AS r FROM %I.%I t', schemaname, relname), "
            + "' UNION ALL ') FROM pg_stat_user_tables");
        return (int)(long)(await PostgresServer.QueryAsync(
            database, $"SELECT count(*) FROM ({query}) AS a WHERE r ~ '{Address}|{hex}'"))!;
    }

    private Task<int[]> CountAllAsync() =>
        Task.WhenAll(_services.Select(service => CountAsync(service.Database)));

    private async Task<long> CountRowsAsync(string condition) => (long)(await PostgresServer
        .QueryAsync(
            _services[0].Database,
            $"SELECT count(*) FROM \"GossipOutbox\" WHERE {condition}"))!;

    /// <summary>The orders of one transaction share an entry.</summary>
    private async Task PlaceAsync(int first, int end, string[] customers)
    {
        foreach (var number in Enumerable.Range(first, end - first))
        {
            await SaveAsync(db => Array.ForEach(customers, name =>
                db.Publish("placed", OrderOf(name, number), new() { PartitionKey = name })));
        }
    }

    private async Task SaveAsync(Action<SalesContext> publish)
    {
        await using var scope = _services[0].Host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<SalesContext>();
        publish(db);
        await db.SaveChangesAsync();
    }

    private async Task<GossipNode> StartAsync(string name, Action<GossipBuilder> consume)
    {
        var database = await server.CreateDatabaseAsync();
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = name });
        builder.Configuration.AddInMemoryCollection(
        [
            new("Gossip:SharedDatabase", database),
            new("Gossip:MemberSecret", "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ="),
            new("Gossip:Listen", "127.0.0.1:0"),
            .. _services.Select((service, index) => KeyValuePair.Create(
                $"Gossip:Bootstrap:{index}",
                service.Host.Services.GetRequiredService<GossipNode>().Address)),
        ]);
        builder.Services.AddSingleton(_shipped)
            .AddDbContext<SalesContext>(db => db.UseNpgsql(database))
            .AddGossipOutbox<SalesContext>();
        consume(builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<Order>("order"));
        var host = builder.Build();
        _services.Add((host, database));
        await using (var scope = host.Services.CreateAsyncScope())
        {
            await scope.ServiceProvider.GetRequiredService<SalesContext>().Database
                .EnsureCreatedAsync();
        }

        await host.StartAsync();
        return host.Services.GetRequiredService<GossipNode>();
    }

    public sealed record Order(string Customer, int Number, string Address);

    public sealed class Paying(SalesContext db) : IMessageHandler<Order>
    {
        public Task HandleAsync(Message<Order> message, CancellationToken cancellationToken) =>
            message.Value is { Number: >= 0 } order
                ? db.HandleOnceAsync(
                    "pay", message,
                    () => db.Publish("paid", order, new() { PartitionKey = order.Customer }),
                    cancellationToken)
                : throw new InvalidOperationException($"Cannot charge {message.Value.Address}.");
    }

    public sealed class Shipping(ConcurrentQueue<Order> shipped) : IMessageHandler<Order>
    {
        public async Task HandleAsync(
            Message<Order> message, CancellationToken cancellationToken) =>
            shipped.Enqueue(message.Value);
    }
}
