using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster.Tools.PublishSubscribe;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>A member of an Akka cluster with DistributedPubSub, as it comes.</summary>
internal sealed class PubSubWorker : WorkerLoop
{
    private const string Topic = "benchmark";

    /// <summary>Processes whose messages have come: they know this subscription.</summary>
    private readonly ConcurrentDictionary<int, bool> _heard = new();

    private IActorRef _mediator = ActorRefs.Nobody;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var system = ActorSystem.Create(Topic, """
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, maximum-frame-size = 1MiB }
            """);
        var cluster = Akka.Cluster.Cluster.Get(system);
        cluster.Join(others is [var seed, ..] ? Address.Parse(seed) : cluster.SelfAddress);
        _mediator = DistributedPubSub.Get(system).Mediator;
        var subscriber = system.ActorOf(actor =>
        {
            actor.Receive<byte[]>((payload, _) => Receiver.Take(payload));
            actor.Receive<int>((process, _) => _heard[process] = true);
        });
        await _mediator.Ask<SubscribeAck>(new Subscribe(Topic, subscriber));
        return cluster.SelfAddress.ToString();
    }

    protected override Task<JsonObject> AnswerAsync(string what, JsonObject question)
    {
        if (what != "status")
        {
            return base.AnswerAsync(what, question);
        }

        _mediator.Tell(new Publish(Topic, Environment.ProcessId));
        return Task.FromResult(new JsonObject { ["peers"] = _heard.Count - 1 });
    }

    protected override Task PublishAsync(byte[] payload)
    {
        _mediator.Tell(new Publish(Topic, payload));
        return Task.CompletedTask;
    }
}
