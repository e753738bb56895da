using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.PublishSubscribe;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>The program of <see cref="DistributedPubSubSample"/>, with Gossip's mediator.</summary>
public static class MediatorSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = null, AllowInMemory = true },
            new GossipDependencies { Messages = new MessageTypes().Add<Order>("order") },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        var system = node.System;

        var mediator = GossipPubSub.Get(system).Mediator;
        mediator.Tell(new Publish("orders", new Order("beer", 2)));
        var subscribed = new TaskCompletionSource();
        var read = new TaskCompletionSource<Order>();
        system.ActorOf(Props.Create(() => new Kitchen(subscribed, read)));
        await subscribed.Task.WaitAsync(stop);
        var receipt = await mediator.Ask<PublishReceipt>(
            new PublishWithAck("orders", new Order("soup", 1)), stop);
        await output.WriteLineAsync($"{await read.Task.WaitAsync(stop)} in {receipt.Topic}", stop);
    }

    private sealed class Kitchen : ReceiveActor
    {
        public Kitchen(TaskCompletionSource subscribed, TaskCompletionSource<Order> read)
        {
            GossipPubSub.Get(Context.System).Mediator.Tell(new Subscribe("orders", Self));
            Receive<SubscribeAck>(_ => subscribed.SetResult());
            Receive<Order>(order => read.TrySetResult(order));
        }
    }
}
