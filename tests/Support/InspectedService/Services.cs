using Gossip.Actors;
using Gossip.EntityFrameworkCore;
using Gossip.Mqtt;
using Microsoft.EntityFrameworkCore;

namespace InspectedService;

internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}

/// <summary>Ends the application, which shows that the relay and the group have run.</summary>
internal sealed class Biller(IHostApplicationLifetime host) : IMessageHandler<string>
{
    public Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
    {
        Console.WriteLine($"Handled: {message.Value}");
        host.ApplicationStarted.Register(host.StopApplication);
        return Task.CompletedTask;
    }
}

/// <summary>Uses the node as the services of applications do, and reports what is running.
/// </summary>
internal sealed class Heartbeat(
    GossipNode node, IGossipPublisher publisher, IServiceProvider services)
    : BackgroundService, IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        Console.WriteLine($"Groups: {node.Groups.List().Count}");
        Console.WriteLine($"Listens: {node.Address is not null}");
        Console.WriteLine($"MQTT: {Record(() => services.GetRequiredService<MqttListener>())}");
        var relays = services.GetServices<IHostedService>().OfType<BackgroundService>()
            .Count(service => service.GetType().Assembly == typeof(DbOutboxOptions).Assembly);
        Console.WriteLine($"Relays: {relays}");
        var publish = node.PublishAsync("beats", "direct", cancellationToken);
        await ((Task)publish).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine($"Publish: {Record(() => publish.GetAwaiter().GetResult())}");
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        publisher.PublishAsync("beats", "beat", stoppingToken);

    private static string Record(Func<object> call)
    {
        try
        {
            call();
            return "works";
        }
        catch (GossipException e)
        {
            return e.Code;
        }
    }
}
