using System.Text.Json;
using Akka.Actor;
using GeneratedJsonService;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.EntityFrameworkCore;
using Gossip.FusionCache;
using Gossip.Mqtt;
using Microsoft.EntityFrameworkCore;
using MQTTnet;
using ZiggyCreatures.Caching.Fusion;

Console.WriteLine($"Reflection: {JsonSerializer.IsReflectionEnabledByDefault}");
var order = new Order(17, OrderState.Paid);
await using var first = await StartAsync("first", [], (services, gossip) =>
{
    services.AddDbContext<ShopContext>(db => db.UseSqlite("Data Source=shop.db"));
    services.AddGossipOutbox<ShopContext>();
    gossip.UseInbox<ShopContext>();
    gossip.WithConsumerGroup<Biller, Order>("orders", "billing")
        .WithReplicatedEntity<Account>("accounts")
        .AddLatest<Order>("last");
});
var node = first.Services.GetRequiredService<GossipNode>();

await using (var scope = first.Services.CreateAsyncScope())
{
    var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
    db.Publish("orders", order);
    db.PutLatest("last", "ada", order);
    await db.SaveChangesAsync();
}

await node.JoinAsync(new TopicName("invoices"));
Console.WriteLine($"Group: {(await node.SubscribeAsync<Invoice>("invoices").FirstAsync()).Value}");
Console.WriteLine($"JSON: {(await node.SubscribeAsync<string>("orders").FirstAsync()).Value}");

var last = first.Services.GetRequiredService<ILatestValues<Order>>();
await last.WatchAsync().FirstAsync();
Console.WriteLine($"Latest: {(await last.GetAsync("ada"))?.Value}");

var tally = await node.AttachAsync("orders", "tally", () => new Tally());
Console.WriteLine($"Actor: {await tally.Ask<int>(order)}");

var accounts = first.Services.GetRequiredService<IReplicatedEntities<Account>>();
var deposit = new EntityCommand("ada", new Deposited(5)) { CommandId = "1" };
Console.WriteLine($"Entity: {await accounts.AskAsync<Balance>(deposit)}");
try
{
    await accounts.AskAsync<Balance>(deposit with { Command = new Deposited(6) });
}
catch (GossipException e)
{
    Console.WriteLine($"Other command: {e.Code}");
}

using var http = new HttpClient { BaseAddress = new($"{first.Urls.Single()}/gossip/") };
foreach (var path in new[] { "status", "groups", "actors", "topics/accounts/entities/Account/ada" })
{
    Console.WriteLine($"GET {path}: {await http.GetStringAsync(new Uri(path, UriKind.Relative))}");
}

await using var second = await StartAsync("second", [node.Address!], (_, _) => { });
var (ownCache, otherCache) = (CacheOf(first), CacheOf(second));
await otherCache.SetAsync("price", 1);
while ((await otherCache.TryGetAsync<int>("price")).HasValue)
{
    await ownCache.RemoveAsync("price");
    await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System);
}

Console.WriteLine("Cache: invalidated");

// The session moves to the second node, with its subscription.
using var before = await ConnectAsync(first);
await before.SubscribeAsync("doors");
using var after = await ConnectAsync(second);
var received = new TaskCompletionSource<MqttApplicationMessage>();
after.ApplicationMessageReceivedAsync += got =>
    Task.FromResult(received.TrySetResult(got.ApplicationMessage));
await after.PublishAsync(new MqttApplicationMessageBuilder()
    .WithTopic("doors").WithUserProperty("by", "Ada"u8.ToArray().AsMemory()).Build());
Console.WriteLine($"MQTT: {(await received.Task).UserProperties.Single().Name}");

await second.StopAsync();
await first.StopAsync();

static async Task<WebApplication> StartAsync(
    string name, string[] bootstrap, Action<IServiceCollection, GossipBuilder> configure)
{
    var builder = WebApplication.CreateBuilder(["--urls", "http://127.0.0.1:0"]);
    builder.Logging.SetMinimumLevel(LogLevel.Warning);
    var gossip = builder.Services
        .AddGossip(new GossipOptions
        {
            DataDirectory = name,
            Listen = "127.0.0.1:0",
            Bootstrap = bootstrap,
        })
        .AddMessage<Order>("order")
        .AddMessage<Invoice>("invoice")
        .WithJsonOptions(ShopJson.Default.Options);
    configure(builder.Services, gossip);
    builder.Services.AddGossipMqtt(new MqttOptions { Listen = ["127.0.0.1:0"] });
    builder.Services.AddFusionCache().WithGossipBackplane()
        .WithDefaultEntryOptions(entry => entry.Duration = TimeSpan.FromDays(1));

    var app = builder.Build();
    app.MapGossip("/gossip");
    await using (var scope = app.Services.CreateAsyncScope())
    {
        if (scope.ServiceProvider.GetService<ShopContext>() is { } db)
        {
            await db.Database.EnsureCreatedAsync();
        }
    }

    await app.StartAsync();
    return app;
}

static IFusionCache CacheOf(WebApplication app) => app.Services.GetRequiredService<IFusionCache>();

static async Task<IMqttClient> ConnectAsync(WebApplication app)
{
    var address = app.Services.GetRequiredService<MqttListener>().Addresses[0];
    var client = new MqttClientFactory().CreateMqttClient();
    await client.ConnectAsync(new MqttClientOptionsBuilder()
        .WithTcpServer(address.Host, address.Port).WithClientId("door")
        .WithCleanStart(false).WithSessionExpiryInterval(3600)
        .WithKeepAlivePeriod(TimeSpan.FromHours(1)).WithTimeout(TimeSpan.FromMinutes(3)).Build());
    return client;
}
