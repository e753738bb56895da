using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;

namespace Gossip.Samples;

/// <summary>
/// Akka's own DistributedPubSub, for comparison: what is published before anybody subscribes is
/// lost.
/// </summary>
public static class DistributedPubSubSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        using var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString("""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            """).WithFallback(DistributedPubSub.DefaultConfig()));
        var cluster = Cluster.Get(system);
        await cluster.JoinAsync(cluster.SelfAddress, stop);

        var mediator = DistributedPubSub.Get(system).Mediator;
        mediator.Tell(new Publish("orders", new Order("beer", 2)));
        var subscribed = new TaskCompletionSource();
        var read = new TaskCompletionSource<Order>();
        system.ActorOf(Props.Create(() => new Kitchen(subscribed, read)));
        await subscribed.Task.WaitAsync(stop);
        mediator.Tell(new Publish("orders", new Order("soup", 1)));
        await output.WriteLineAsync($"{await read.Task.WaitAsync(stop)}", stop);
        await system.Terminate();
    }

    private sealed class Kitchen : ReceiveActor
    {
        public Kitchen(TaskCompletionSource subscribed, TaskCompletionSource<Order> read)
        {
            DistributedPubSub.Get(Context.System).Mediator.Tell(new Subscribe("orders", Self));
            Receive<SubscribeAck>(_ => subscribed.SetResult());
            Receive<Order>(order => read.TrySetResult(order));
        }
    }
}
