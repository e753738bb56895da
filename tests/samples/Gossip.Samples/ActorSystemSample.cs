using Akka.Actor;
using Akka.Configuration;
using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>A node in an actor system that the application starts itself.</summary>
public static class ActorSystemSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        var setup = await GossipSetup.PrepareAsync(
            new GossipOptions { Listen = "127.0.0.1:0", AllowInMemory = true },
            new(), TimeProvider.System, stop);
        var own = ConfigurationFactory.ParseString("akka.loglevel = WARNING");
        var system = ActorSystem.Create("app", BootstrapSetup.Create()
            .WithConfig(own.WithFallback(setup.Config)).And(setup));
        var node = await GossipNode.StartAsync(system, NullLoggerFactory.Instance, stop);
        await node.JoinAsync(Samples.Topic, stop);
        var receipt = await node.PublishAsync(Samples.Topic, "hello"u8.ToArray(), stop);
        await output.WriteLineAsync($"published at {receipt.Position} in {system.Name}", stop);

        // Its coordinated shutdown stops the node, too.
        await system.Terminate();
    }
}
