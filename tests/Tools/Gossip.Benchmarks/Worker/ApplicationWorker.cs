using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Benchmarks.Worker;

/// <summary>An application with the .NET host, which publishes typed messages.</summary>
internal sealed class ApplicationWorker(bool hasTopicActor) : CallingWorker
{
    public const string Verb = "application";
    public const string WithTopicActor = "topic-actor";

    private IGossipPublisher _publisher = null!;

    protected override Task PublishAsync(byte[] payload) =>
        _publisher.PublishAsync(ServiceWorker.Topic, new Order(payload));

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        var gossip = builder.Services.AddGossip(new GossipOptions
        {
            DataDirectory = (string)question["directory"]!,
            Listen = (string)question["listen"]!,
            Bootstrap = others,
            Topics = [new(ServiceWorker.Topic)],
        });
        gossip.AddMessage<Order>("order");
        if (hasTopicActor)
        {
            gossip.WithTopicActor<OrderCounter>(ServiceWorker.Topic, "counter");
        }

        var host = builder.Build();
        await host.StartAsync();
        _publisher = host.Services.GetRequiredService<IGossipPublisher>();
        var node = host.Services.GetRequiredService<GossipNode>();
        await ServiceWorker.WaitUntilReadyAsync(node);
        return node.Address!;
    }

    private sealed record Order(byte[] Details);

    private sealed class OrderCounter : TopicActor<Order>
    {
        private long _count;

        public OrderCounter() => State(() => _count, count => _count = count);

        protected override Task OnMessageAsync(Order message, CancellationToken stop)
        {
            _count++;
            return Task.CompletedTask;
        }
    }
}
