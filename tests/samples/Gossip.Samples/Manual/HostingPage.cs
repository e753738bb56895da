using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples.Manual;

/// <summary>
/// The examples of docs/hosting.md and its reference. The samples akka-hosting, hosting and
/// actor-system run such calls on free ports.
/// </summary>
public static class HostingPage
{
    public static void WithAkkaHosting(IHostApplicationBuilder builder)
    {
        builder.Services.AddGossipNode();
        builder.Services.AddAkka("shop", akka => akka
            .WithGossip(builder.Configuration.GetSection("Gossip"), gossip => gossip
                .AddMessage<OrderPlaced>("order-placed"))
            .WithTopicActor<WordTotal>("news", "word-total"));
    }

    public static void WithHost(IHostApplicationBuilder builder)
    {
        var gossip = builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"));
        gossip.AddMessage<OrderPlaced>("order-placed");
    }

    public static void WithSharedDatabase(IHostApplicationBuilder builder)
    {
        var database = builder.Configuration.GetConnectionString("shop");
        builder.Services.AddGossip(new GossipOptions { SharedDatabase = database });
    }

    public static void MapProbes(WebApplication app)
    {
        app.MapHealthChecks("/ready");
        app.MapHealthChecks("/alive", new() { Predicate = _ => false });
    }

    public static void WithPreset(IHostApplicationBuilder builder)
    {
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .WithDefaults(GossipOptions.HighThroughput);
    }

    public static void WithHocon(AkkaConfigurationBuilder akka)
    {
        akka.AddHocon("gossip { data-directory = data, topics = [orders] }", HoconAddMode.Prepend)
            .WithGossip(gossip => gossip.AddMessage<OrderPlaced>("order-placed"));
    }

    public static void WithOptions(IHostApplicationBuilder builder)
    {
        var options = new GossipOptions { DataDirectory = "data", Bootstrap = ["10.0.0.8:7700"] };
        builder.Services.AddGossip(options);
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

    public sealed record OrderPlaced(string Id);
}
