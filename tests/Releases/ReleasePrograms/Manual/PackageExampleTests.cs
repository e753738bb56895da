using System.Collections.Concurrent;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Samples.Caching;
using Gossip.Samples.EntityFrameworkCore;
using Gossip.Samples.Manual;
using Gossip.Samples.Sharding;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MQTTnet;
using OutboxPage = Gossip.Samples.EntityFrameworkCore.OutboxSample;

namespace Gossip.ReleasePrograms;

/// <summary>Runs the examples that need a package or a host of their own.</summary>
public sealed class PackageExampleTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-manual-").FullName;

    private readonly CancellationTokenSource _deadline =
        new(TimeSpan.FromMinutes(3), TimeProvider.System);

    private CancellationToken Stop => _deadline.Token;

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_sale_in_the_outbox_gets_one_receipt_through_the_inbox()
    {
        var builder = CreateBuilder();
        OutboxPage.Register(builder, $"Data Source={_folder}/sales.db");
        using var host = builder.Build();
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<SalesContext>();
        await db.Database.EnsureCreatedAsync(Stop);
        await host.StartAsync(Stop);

        await OutboxPage.RecordAsync(db);
        await NodeOf(host).WaitUntilIdleAsync(Stop);

        var sale = await db.Sales.SingleAsync(Stop);
        Assert.Equal(sale.Id, (await db.Receipts.SingleAsync(Stop)).SaleId);
        await host.StopAsync(Stop);
    }

    [Fact]
    public async Task A_cached_price_is_read_again_after_it_changes()
    {
        var builder = CreateBuilder();
        CachingPage.Register(builder);
        using var host = builder.Build();
        await host.StartAsync(Stop);
        var prices = new CachingPage.Prices(
            host.Services.GetRequiredService<HybridCache>(), new PriceTable());
        Assert.Equal(0, await prices.GetAsync("tea", Stop));

        await prices.ChangeAsync("tea", 3, Stop);

        Assert.Equal(3, await prices.GetAsync("tea", Stop));
        await host.StopAsync(Stop);
    }

    [Fact]
    public async Task A_device_that_is_too_hot_is_told_to_stop()
    {
        var builder = CreateBuilder();
        builder.Configuration["Gossip:Mqtt:Listen"] = "127.0.0.1:0";
        MqttPage.Register(builder);
        using var host = builder.Build();
        await host.StartAsync(Stop);
        var address = host.Services.GetRequiredService<Mqtt.MqttListener>().Addresses[0];
        using var pump = new MqttClientFactory().CreateMqttClient();
        var commands = Channel.CreateBounded<string>(1);
        pump.ApplicationMessageReceivedAsync += received => commands.Writer
            .WriteAsync(received.ApplicationMessage.ConvertPayloadToString(), Stop).AsTask();
        await pump.ConnectAsync(
            new MqttClientOptionsBuilder().WithTcpServer(address.Host, address.Port).Build(), Stop);
        await pump.SubscribeAsync("commands/pump-7", cancellationToken: Stop);

        await pump.PublishStringAsync(
            "sensors/pump-7/temperature", """{"degrees":95}""", cancellationToken: Stop);

        Assert.Equal("stop", await commands.Reader.ReadAsync(Stop));
        await host.StopAsync(Stop);
    }

    [Fact]
    public async Task A_deposit_reaches_its_sharded_account()
    {
        var ledger = new Ledger();
        var builder = CreateBuilder();
        builder.Services.AddSingleton<ILedger>(ledger).AddGossipNode();
        builder.Services.AddAkka("bank", akka => ShardingPage.Register(
            akka.WithRemoting("127.0.0.1", 0).WithClustering(),
            new() { DataDirectory = $"{_folder}/data", Listen = null }));
        using var host = builder.Build();
        await host.StartAsync(Stop);
        var cluster = Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>());
        await cluster.JoinAsync(cluster.SelfAddress, Stop);

        await NodeOf(host).PublishAsync("deposits", new Deposit("ada", 5), null, Stop);

        Assert.Equal(new Deposit("ada", 5), await ledger.First.Task.WaitAsync(Stop));
        await host.StopAsync(Stop);
    }

    private static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    private HostApplicationBuilder CreateBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.Sources.Add(
            new Microsoft.Extensions.Configuration.Memory.MemoryConfigurationSource());
        builder.Configuration["Gossip:DataDirectory"] = $"{_folder}/data";
        builder.Configuration["Gossip:Listen"] = "none";
        return builder;
    }

    private sealed class PriceTable : CachingPage.IPriceTable
    {
        private readonly ConcurrentDictionary<string, decimal> _prices = new();

        public ValueTask<decimal> ReadAsync(string sku, CancellationToken token) =>
            new(_prices.GetValueOrDefault(sku));

        public Task WriteAsync(string sku, decimal price, CancellationToken token) =>
            Task.FromResult(_prices[sku] = price);
    }

    private sealed class Ledger : ILedger
    {
        public TaskCompletionSource<Deposit> First { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task AddIfAbsentAsync(string idempotencyKey, Deposit deposit) =>
            Task.FromResult(First.TrySetResult(deposit));
    }
}
