using System.Text;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/subscribing.md.</summary>
public static class SubscribingPage
{
    public static async Task ReadAsync(
        GossipNode node, TopicName topic, TextWriter output, CancellationToken stop)
    {
        await UntilPaidAsync(FromPositionAsync);
        await UntilPaidAsync(ByNameAsync);

        // The examples read until they are cancelled. The last message of the topic is "paid".
        async Task UntilPaidAsync(
            Func<GossipNode, TopicName, Action<string>, CancellationToken, Task> read)
        {
            using var done = CancellationTokenSource.CreateLinkedTokenSource(stop);
            List<string> texts = [];
            try
            {
                await read(node, topic, Handle, done.Token);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                await output.WriteLineAsync($"read {texts.Count} messages, from {texts[0]}");
            }

            void Handle(string text)
            {
                texts.Add(text);
                if (text == "paid")
                {
                    done.Cancel();
                }
            }
        }
    }

    public static void Feed(ActorSystem system, GossipNode node, TopicName topic)
    {
        var reader = system.ActorOf(Props.Create(() => new Reader()));
        TopicFeed.Attach(system, node, topic, reader, after: 0);
    }

    private static async Task FromPositionAsync(
        GossipNode node, TopicName topic, Action<string> handle, CancellationToken stop)
    {
        await foreach (var entry in node.SubscribeAsync(topic, after: 0, stop))
        {
            foreach (var message in entry.Payloads)
            {
                handle(Encoding.UTF8.GetString(message.Data.Span));
            }
        }
    }

    private static async Task ByNameAsync(
        GossipNode node, TopicName topic, Action<string> handle, CancellationToken stop)
    {
        var billing = await node.SubscribeAsync(topic, "billing", stop);
        await foreach (var entry in billing.ReadAsync(stop))
        {
            foreach (var message in entry.Payloads)
            {
                handle(Encoding.UTF8.GetString(message.Data.Span));
            }

            await billing.AcknowledgeAsync(entry.Position, stop);
        }
    }
}

public sealed class Reader : ReceiveActor
{
    public Reader() => Receive<DeliveredEntry>(entry =>
    {
        Console.WriteLine($"Position {entry.Position} has {entry.Payloads.Length} messages.");
        Sender.Tell(TopicFeed.Ack.Instance);
    });
}
