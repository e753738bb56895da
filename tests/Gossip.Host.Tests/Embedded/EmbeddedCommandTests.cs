using System.Text.Json.Nodes;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.EntityFrameworkCore;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Embedded;

/// <summary>Checks the commands against the API of a node inside an application.</summary>
[Row("G21")]
[Slow]
public sealed class EmbeddedCommandTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-map-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Quick]
    public async Task Commands_work_below_a_prefix_with_a_bearer_token()
    {
        await using var app = await Application.StartAsync(
            shared.AddTo,
            a => a.MapGossip("/ops/gossip").RequireAuthorization(Application.Operators));
        var (token, message) = (Path.Combine(_folder, "token"), Path.Combine(_folder, "message"));
        PrivateFile.Write(token, "operator", replaces: true);
        await File.WriteAllTextAsync(message, "hello\n");
        var api = $"{app.Address}/ops/gossip";

        await RunAsync(api, "publish", "eu/orders", message);
        Assert.Equal("hello", (await RunAsync(api, "tail", "eu/orders", "--count", "1")).Trim());
        Assert.Contains($"{shared.Node.Did}", await RunAsync($"{api}/", "status"));
        Assert.Contains("eu/orders", await RunAsync($"{api}/dashboard/", "topics"));

        var anonymous = await InProcess.RunAsync("status", "--api", api);
        Assert.Equal(ExitCode.Refused, anonymous.Code);
        Assert.Contains("--token-file", anonymous.Error);
        var noPrefix = await InProcess.RunAsync("status", "--api", app.Address);
        Assert.Contains("prefix of MapGossip", noPrefix.Error);

        async Task<string> RunAsync(string url, params string[] command)
        {
            var (code, output, error) =
                await InProcess.RunAsync([.. command, "--api", url, "--token-file", token]);
            Assert.True(code == ExitCode.Done, error);
            return output;
        }
    }

    [Fact]
    public async Task With_WithGossip_it_shares_the_entities_that_the_application_runs()
    {
        await using var app = await Application.StartAsync(
            services => services.AddAkka("shop", akka => akka
                .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())
                .WithGossip(Application.Options)
                .WithReplicatedEntity<KeyValue>("settings")),
            a => a.MapGossip());
        var api = $"{app.Address}/gossip";
        var put = await InProcess.RunAsync("kv", "put", "settings", "a/b%41", "on", "--api", api);
        Assert.True(put.Code == ExitCode.Done, put.Error);
        Assert.Contains(
            "\"key\":\"a/b%41\",\"value\":\"on\"",
            await app.TextAsync("GET /gossip/topics/settings/keys/a%2Fb%2541"));
    }

    [Fact]
    [Row("G54")]
    public async Task The_timers_of_an_outbox_are_listed_and_canceled_with_those_of_the_node()
    {
        var connection = $"Data Source={Path.Combine(_folder, "shop.db")};Pooling=False";
        var options = new DbContextOptionsBuilder<Shop>().UseSqlite(connection).Options;
        await using (var empty = new Shop(options))
        {
            await empty.Database.EnsureCreatedAsync();
        }

        await using var app = await Application.StartAsync(
            services => services.AddDbContext<Shop>(db => db.UseSqlite(connection))
                .AddGossipOutbox<Shop>().AddGossip(Application.Options),
            a => a.MapGossip());
        await using var scope = app.App.Services.CreateAsyncScope();
        var publisher = scope.ServiceProvider.GetRequiredService<IGossipPublisher>();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        await publisher.PublishAsync("reminders", "direct", Tomorrow("b"));
        await publisher.PublishAsync("reminders", "replaced", Tomorrow("c"));
        shop.Publish("reminders", "row", Tomorrow("a"));
        shop.Publish("reminders", "row", Tomorrow("c"));
        shop.Publish("unjoined", "row", Tomorrow("d") with { DelayKey = null, MessageId = "d" });
        await shop.SaveChangesAsync();

        var cancel = await InProcess.RunAsync(
            "delayed", "cancel", "reminders", "a", "--api", $"{app.Address}/gossip");

        Assert.True(cancel.Code == ExitCode.Done, cancel.Error);
        Assert.Equal("b 6 bytes, then b", await ReadPageAsync("limit=1"));
        Assert.Equal("c 3 bytes, then ", await ReadPageAsync("after-id=b"));
        var story = JsonNode.Parse(await app.TextAsync("GET /gossip/find?q=ann"))!;
        Assert.Equal(
            ["b false", "c true", "d true"],
            story["timers"]!.AsArray().Select(timer => $"{timer!["messageId"]} {timer["inOutbox"]}")
                .Order(StringComparer.Ordinal));

        static PublishOptions Tomorrow(string key) =>
            new() { Delay = TimeSpan.FromDays(1), DelayKey = key, PartitionKey = "ann" };

        async Task<string> ReadPageAsync(string query)
        {
            var page = JsonNode.Parse(
                await app.TextAsync($"GET /gossip/topics/reminders/delayed?{query}"))!;
            Assert.Equal(2, (int)page["total"]!);
            var message = Assert.Single(page["messages"]!.AsArray())!;
            return $"{message["messageId"]} {message["bytes"]} bytes, then {page["next"]}";
        }
    }

    internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddGossipTables();
    }
}
