using Akka.Actor;
using Gossip.Actors;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual.Messaging;

/// <summary>Runs the examples of the pages on publishing and subscribing in one host.</summary>
public static class MessagingSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(
        [
            new("Gossip:DataDirectory", "none"),
            new("Gossip:Listen", "127.0.0.1:0"),
            new("Gossip:Times:AcksTimeout", "00:00:00.010"), // This node has no peer to wait for.
        ]);
        PublishingPage.Register(builder);
        using var host = builder.Build();
        await host.StartAsync(stop);
        var publisher = host.Services.GetRequiredService<IGossipPublisher>();
        var subscriber = host.Services.GetRequiredService<IGossipSubscriber>();

        await publisher.PublishAsync("ordering/orders", "no order", stop);
        var first = await PublishingPage.PublishAsync(publisher, output);
        await PublishingPage.ExpireAndDelayAsync(publisher);

        var resumed = await subscriber
            .SubscribeAsync<OrderEvent>(
                "ordering/orders", SubscribingPage.Resume(first), stop)
            .FirstAsync(stop);
        await output.WriteLineAsync(
            $"resumed at {resumed.Value.Id}, {resumed.Headers["region"]}", stop);

        await subscriber
            .SubscribeAsync<OrderEvent>(
                "ordering/orders", SubscribingPage.Tolerate(publisher), stop)
            .FirstAsync(stop);
        var kept = await subscriber.SubscribeAsync<string>("orders-unreadable", stop)
            .FirstAsync(stop);
        await output.WriteLineAsync($"kept: {kept.Value}", stop);

        Ids[] readers = [new(), new(), new()];
        var loops = Task.WhenAll(
            SubscribingPage.ReadAsync(subscriber, readers[0].Add, stop),
            SubscribingPage.BillAsync(subscriber, readers[1].Add, stop));
        using var system = ActorSystem.Create("shop", "akka.loglevel = OFF");
        SubscribingPage.Feed(system, subscriber, readers[2].Add);
        foreach (var reader in readers)
        {
            await output.WriteLineAsync(await reader.All.WaitAsync(stop), stop);
        }

        await host.StopAsync(stop);
        await loops;
    }

    /// <summary>Collects the ids of the four events that the examples publish.</summary>
    private sealed class Ids
    {
        private readonly List<string> _ids = [];
        private readonly TaskCompletionSource<string> _all =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string> All => _all.Task;

        public void Add(OrderEvent order)
        {
            _ids.Add(order.Id);
            if (_ids.Count == 4)
            {
                _all.SetResult(string.Join(' ', _ids));
            }
        }
    }
}
