using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Samples;

/// <summary>A node in an application that has an Akka.NET actor system, by Akka.Hosting.</summary>
public static class AkkaHostingSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var seed = await Samples.StartAsync(stop);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<Words>();
        builder.Services.AddGossipNode();
        builder.Services.AddAkka("app", (akka, services) => akka
            .ConfigureLoggers(logs =>
            {
                logs.ClearLoggers();
                logs.AddLoggerFactory();
            })
            .WithGossip(new GossipOptions
            {
                AllowInMemory = true,
                Listen = "127.0.0.1:0",
                Bootstrap = [seed.Address!],
            })
            .WithTopicActor<WordCount>("news")
            .WithReplicatedEntity<Cart>("news"));

        using var host = builder.Build();
        await host.StartAsync(stop);
        var node = host.Services.GetRequiredService<GossipNode>();
        await seed.PublishAsync(Samples.Topic, "hello from the seed"u8.ToArray(), stop);
        await TopicActorSample.CaughtUpAsync(node, 1, stop);
        await output.WriteLineAsync(
            $"{host.Services.GetRequiredService<Words>().Total} words in {node.System.Name}", stop);
        var supervisor = host.Services.GetRequiredService<IRequiredActor<GossipNode>>().ActorRef;
        await output.WriteLineAsync(supervisor.Path.ToStringWithoutAddress(), stop);
        var carts = host.Services.GetRequiredService<IReplicatedEntities<Cart>>();
        await output.WriteLineAsync(
            $"{await carts.AskAsync<CartState>("17", new Add("tea", 2), stop)}", stop);
        var actor = host.Services.GetRequiredService<IRequiredActor<Cart>>().ActorRef;
        await output.WriteLineAsync(
            $"{await actor.Ask<CartState>(new EntityCommand("17", new Add("milk", 1)), stop)}",
            stop);
        await host.StopAsync(stop);
    }
}
