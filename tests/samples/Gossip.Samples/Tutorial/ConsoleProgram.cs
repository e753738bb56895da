using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Tutorial;

/// <summary>
/// The program of docs/getting-started.md. The tests only compile it, because it needs a seed.
/// </summary>
public static class ConsoleProgram
{
    public static async Task RunAsync()
    {
        var stop = CancellationToken.None;
        var options = new GossipOptions
        {
            DataDirectory = "reader-data",
            Listen = "127.0.0.1:0", // Any free port.
            Bootstrap = ["127.0.0.1:7700"], // The seed.
            Cluster = false, // A short-lived program does not need the Akka cluster.
        };
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, stop);

        var topic = new TopicName("news");
        await node.JoinAsync(topic, stop);
        var receipts = await node.PublishAsync(
            topic,
            [new Payload("hello from C#"u8.ToArray())],
            new PublishOptions { Acks = Acks.Peers(1) },
            stop);

        // Print the topic up to the new message. Without the break, the loop waits for more.
        await foreach (var entry in node.SubscribeAsync(topic, after: 0, stop))
        {
            foreach (var message in entry.Payloads)
            {
                Console.WriteLine(Encoding.UTF8.GetString(message.Data.Span));
            }

            if (entry.Position >= receipts[0].Position)
            {
                break;
            }
        }
    }
}
