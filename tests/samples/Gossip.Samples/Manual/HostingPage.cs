using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples.Manual;

/// <summary>
/// The examples of docs/hosting.md. The samples akka-hosting, hosting and actor-system run the same
/// calls on free ports.
/// </summary>
public static class HostingPage
{
    public static GossipOptions Options()
    {
        var options = new GossipOptions
        {
            DataDirectory = "data",
            Listen = "10.0.0.7:7700",
            Bootstrap = ["10.0.0.8:7700"],
        };
        return options;
    }

    public static GossipOptions Bind(IHostApplicationBuilder builder)
    {
        var options = builder.Configuration.GetRequiredSection("Gossip")
            .Get<GossipOptions>(binder => binder.ErrorOnUnknownConfiguration = true)!;
        return options;
    }

    public static void WithAkkaHosting(IHostApplicationBuilder builder, GossipOptions options)
    {
        builder.Services.AddHealthChecks();
        builder.Services.AddGossipNode(); // Lets your services inject GossipNode.
        builder.Services.AddAkka("app", akka => akka
            .WithGossip(options)
            .WithTopicActor<WordTotal>("news", "word-total"));
    }

    public static void WithHost(IHostApplicationBuilder builder, GossipOptions options)
    {
        builder.Services.AddGossip(options).WithTopicActor<WordTotal>("news", "word-total");
    }

    public static async Task<GossipNode> InActorSystemAsync(
        GossipOptions options, ILoggerFactory logs, CancellationToken stop)
    {
        var setup = await GossipSetup.PrepareAsync(
            options, new GossipDependencies(), TimeProvider.System, stop);
        var config = ConfigurationFactory.ParseString("akka.loglevel = WARNING");
        var system = ActorSystem.Create("app", BootstrapSetup.Create()
            .WithConfig(config.WithFallback(setup.Config))
            .And(setup));
        var node = await GossipNode.StartAsync(system, logs, stop);
        return node;
    }

    public static async Task WithoutHostAsync(
        GossipOptions options, GossipDependencies dependencies, Func<GossipNode, Task> use,
        CancellationToken stop)
    {
        await using var node = await GossipNode.StartAsync(
            options, dependencies, NullLoggerFactory.Instance, TimeProvider.System, stop);
        await use(node);
    }
}
