using Gossip.Actors;
using Microsoft.Extensions.Hosting;

namespace LimitedService;

/// <summary>The subscriber of the tutorial.</summary>
internal sealed class Display(IGossipSubscriber subscriber, IGossipPublisher publisher)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await publisher.PublishAsync("orders", "tea", stoppingToken);
        await foreach (var message in subscriber.SubscribeAsync<string>(
            "orders", new() { Name = "display" }, stoppingToken))
        {
            await message.AcknowledgeAsync(stoppingToken);
            Console.WriteLine("Ready");
        }
    }
}

/// <summary>Stops its application as an operator would.</summary>
internal sealed class Quitter(IHostApplicationLifetime host) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        host.ApplicationStarted.Register(host.StopApplication);
        return Task.CompletedTask;
    }
}

/// <summary>Fails as a service does that is the first to learn of a lost seat.</summary>
internal sealed class StoreVictim(IHostApplicationLifetime host) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        host.ApplicationStarted.Register(started.SetResult);
        await started.Task;

        // A host that ignores the failure needs another reason to stop.
        _ = ExecuteTask!.ContinueWith(_ => host.StopApplication(), TaskScheduler.Default);
        throw new GossipException(GossipErrorCodes.StoreLocked, "This instance has lost its seat.");
    }
}
