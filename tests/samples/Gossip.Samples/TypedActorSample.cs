using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>
/// Messages of your own type: what is published before anybody reads them waits for its reader.
/// </summary>
public static class TypedActorSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        var topic = new TopicName("orders");
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = null, Topics = [topic], AllowInMemory = true },
            new GossipDependencies { Messages = new MessageTypes().Add<Order>("order") },
            NullLoggerFactory.Instance, TimeProvider.System, stop);

        await node.PublishAsync(topic, new Order("beer", 2), stop);
        var read = Channel.CreateUnbounded<Order>();
        await node.AttachAsync(topic, "kitchen", () => new Kitchen(read.Writer), stop);
        await node.PublishAsync(topic, new Order("soup", 1), stop);
        await output.WriteLineAsync($"{await read.Reader.ReadAsync(stop)}", stop);
        await output.WriteLineAsync($"{await read.Reader.ReadAsync(stop)}", stop);
    }

    private sealed class Kitchen(ChannelWriter<Order> read) : TopicActor<Order>
    {
        protected override async Task OnMessageAsync(Order message, CancellationToken stop) =>
            await read.WriteAsync(message, stop);
    }
}
