using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Samples.EntityFrameworkCore;
using Gossip.TestKit;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>
/// Three services with a database each. An order goes from ordering to payment, to shipping and
/// back to ordering. Each step uses an outbox, and shipping is called by a request.
/// </summary>
/// <param name="prefix">Begins the name of each topic.</param>
internal sealed class ServiceChain(string prefix) : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-chain");
    private readonly List<IHost> _started = [];

    public TestHosts Hosts { get; } = new() { Timeout = TimeSpan.FromMinutes(2) };

    /// <summary>The orders that have come back, each with the tenant in its baggage.</summary>
    public ConcurrentQueue<(string Order, string? Tenant)> Completed { get; } = new();

    /// <summary>How long shipping takes, during which ordering has nothing to do.</summary>
    public TimeSpan ShippingTime { get; set; }

    public IEnumerable<string> Files => _directory.EnumerateFileSystemInfos().Select(f => f.Name);

    public async Task StartAsync()
    {
        // In this order, work always moves to a host that a wait has already asked.
        await StartAsync("shipping", gossip => gossip
            .WithResponder<Shipping, Step, string>(Topic("ship")));
        await StartAsync("payment", gossip => gossip
            .WithConsumerGroup<Charging, Step>(Topic("placed"), "payment")
            .WithConsumerGroup<Dispatching, Step>(Topic("paid"), "payment"));
        await StartAsync("ordering", gossip => gossip
            .WithConsumerGroup<Completion, Step>(Topic("shipped"), "ordering")
            .WithRecurringMessage("nightly", "0 2 * * *", Topic("placed"), _ => new Step("night")));
    }

    public async Task PlaceAsync(string order, TimeSpan? delay = null)
    {
        await using var scope = _started[^1].Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<SalesContext>();
        db.Publish(Topic("placed"), new Step(order), new() { Delay = delay });
        await db.SaveChangesAsync();
    }

    /// <summary>Lets the node keep the delayed message, instead of the outbox.</summary>
    public Task ScheduleAsync(string order, TimeSpan delay) => _started[^1].Services
        .GetRequiredService<IGossipPublisher>()
        .PublishAsync(Topic("placed"), new Step(order), new() { Delay = delay });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(host => host.StopAsync()));
        _started.ForEach(host => host.Dispose());
        _directory.Delete(recursive: true);
    }

    private string Topic(string name) => $"{prefix}.{name}";

    private async Task StartAsync(string name, Action<GossipBuilder> consume)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = name });
        var path = Path.Combine(_directory.FullName, name);
        builder.Configuration.AddInMemoryCollection(
        [
            new("Gossip:SharedDatabase", $"Host={path}-server;Database={name}"),
            new("Gossip:MemberSecretFile", $"{path}-secret"),
            new("Gossip:DataDirectory", $"{path}-data"),
        ]);
        builder.Services.AddSingleton(this)
            .AddDbContext<SalesContext>(db => db.UseSqlite($"Data Source={path}.db;Pooling=false"))
            .AddGossipOutbox<SalesContext>();
        consume(builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<Step>("step"));
        Hosts.Add(builder.Services);
        var host = builder.Build();
        _started.Add(host);
        await using (var scope = host.Services.CreateAsyncScope())
        {
            await scope.ServiceProvider.GetRequiredService<SalesContext>().Database
                .EnsureCreatedAsync();
        }

        await host.StartAsync();
    }

    public sealed record Step(string Order);

    public sealed class Charging(ServiceChain chain, SalesContext db) : IMessageHandler<Step>
    {
        public Task HandleAsync(Message<Step> message, CancellationToken cancellationToken) =>
            db.HandleOnceAsync(
                "payment", message, () => db.Publish(chain.Topic("paid"), message.Value),
                cancellationToken);
    }

    public sealed class Dispatching(ServiceChain chain, IGossipRequester requester)
        : IMessageHandler<Step>
    {
        public Task HandleAsync(Message<Step> message, CancellationToken cancellationToken) =>
            requester.RequestAsync<Step, string>(
                chain.Topic("ship"), message.Value,
                new() { Timeout = chain.Hosts.Timeout, ResponderWait = chain.Hosts.Timeout },
                cancellationToken);
    }

    public sealed class Shipping(ServiceChain chain, SalesContext db)
        : IGossipResponder<Step, string>
    {
        public async Task<string> RespondAsync(
            Message<Step> request, CancellationToken cancellationToken)
        {
            await Task.Delay(chain.ShippingTime, TimeProvider.System, cancellationToken);
            db.Publish(chain.Topic("shipped"), request.Value);
            await db.SaveChangesAsync(cancellationToken);
            return "shipped";
        }
    }

    public sealed class Completion(ServiceChain chain) : IMessageHandler<Step>
    {
        public Task HandleAsync(Message<Step> message, CancellationToken cancellationToken)
        {
            var tenant = Activity.Current?.GetBaggageItem("tenant");
            chain.Completed.Enqueue((message.Value.Order, tenant));
            return Task.CompletedTask;
        }
    }
}
