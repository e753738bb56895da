using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Samples;

/// <summary>A node in a .NET host that has no actor system of its own.</summary>
public static class HostingSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<Words>();
        builder.Services.AddGossip(new GossipOptions { Listen = null, AllowInMemory = true })
            .WithTopicActor<WordCount>("news");

        using var host = builder.Build();
        await host.StartAsync(stop);
        var node = host.Services.GetRequiredService<GossipNode>();
        var receipt = await node.PublishAsync(Samples.Topic, "hello host"u8.ToArray(), stop);
        await TopicActorSample.CaughtUpAsync(node, receipt.Position, stop);
        await output.WriteLineAsync(
            $"{host.Services.GetRequiredService<Words>().Total} words in the host", stop);
        await host.StopAsync(stop);
    }
}
