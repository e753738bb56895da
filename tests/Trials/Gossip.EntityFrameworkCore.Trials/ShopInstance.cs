using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>A host with a node, pooled contexts and an outbox.</summary>
internal sealed class ShopInstance : IAsyncDisposable
{
    private readonly IHost _host;
    private bool _isRunning;

    public ShopInstance(
        Action<DbContextOptionsBuilder> provider, GossipOptions node, DbOutboxOptions? outbox,
        Action<IServiceCollection>? configure = null, GossipDependencies? parts = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services.AddSingleton<ILoggerFactory>(Log);
        Registrations = services
            .AddGossip(node with { Topics = [Actors.Protocol.TopicRef.Public(new("orders"))] })
            .WithParts(_ => parts ?? new())
            .AddMessage<Order>("order")
            .PartitionBy<Order>(order => $"{order.Customer}");
        services.AddPooledDbContextFactory<ShopContext>(provider);
        services.AddGossipOutbox<ShopContext>(outbox);
        configure?.Invoke(services);
        _host = builder.Build();
    }

    public LoggedWarnings Log { get; } = new();

    /// <summary>Takes handlers and middleware until the instance starts.</summary>
    public GossipBuilder Registrations { get; }

    public IServiceProvider Services => _host.Services;

    public GossipNode Node => Services.GetRequiredService<GossipNode>();

    public async Task<ShopInstance> StartAsync()
    {
        await _host.StartAsync();
        _isRunning = true;
        return this;
    }

    public ShopContext Open() =>
        Services.GetRequiredService<IDbContextFactory<ShopContext>>().CreateDbContext();

    public Task ConnectAsync(ShopInstance other)
    {
        Node.Discover(other.Node.Address!);
        return Cluster.UntilAsync(
            () => Task.FromResult(Node.Status().PeersConnected > 0), () => "There is no peer.");
    }

    /// <summary>Publishes a text in a transaction of its own.</summary>
    public async Task SaveAsync(
        string text, PublishOptions? options = null, string topic = "orders")
    {
        await using var db = Open();
        db.Publish(topic, text, options);
        await db.SaveChangesAsync();
    }

    /// <summary>Waits for the first messages of a topic.</summary>
    public async Task<List<Message<T>>> ReadAsync<T>(int count, string topic = "orders")
        where T : notnull
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var options = new SubscribeOptions { Start = StartAt.Beginning };
        List<Message<T>> messages = [];
        await foreach (var message in Node.SubscribeAsync<T>(topic, options, deadline.Token))
        {
            messages.Add(message);
            if (messages.Count == count)
            {
                break;
            }
        }

        return messages;
    }

    public async ValueTask DisposeAsync()
    {
        if (_isRunning)
        {
            _isRunning = false;
            await _host.StopAsync();
        }

        await ((IAsyncDisposable)_host).DisposeAsync();
    }
}
