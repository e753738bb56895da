using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Gossip.Benchmarks.Peers;

/// <summary>A client of a quorum queue, with persistent messages and publisher confirms.</summary>
internal sealed class RabbitWorker : WorkerLoop
{
    private const string Queue = "benchmark";

    /// <summary>The upper end of the range that RabbitMQ's guide recommends.</summary>
    private const ushort Prefetch = 300;

    /// <summary>Each acknowledgement is written to the queue's log, so one covers many.</summary>
    private const ulong MessagesPerAcknowledgement = 100;

    private static readonly BasicProperties Persistent = new() { Persistent = true };

    private IChannel _channel = null!;

    /// <summary>Creates the queue with its leader at the first server and a replica at each.
    /// </summary>
    public static async Task CreateQueueAsync(string[] servers)
    {
        await using var leader = await ConnectAsync(servers[0]);
        await using var channel = await leader.CreateChannelAsync();
        await channel.QueueDeclareAsync(
            Queue, durable: true, exclusive: false, autoDelete: false,
            new Dictionary<string, object?>
            {
                ["x-queue-type"] = "quorum",
                ["x-quorum-initial-group-size"] = servers.Length,
                ["x-queue-leader-locator"] = "client-local",
            });

        // This fails at a server that has formed a cluster of its own.
        foreach (var server in servers[1..])
        {
            await using var follower = await ConnectAsync(server);
            await using var check = await follower.CreateChannelAsync();
            await check.QueueDeclarePassiveAsync(Queue);
        }
    }

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var connection = await ConnectAsync(others[0]);
        _channel = await connection.CreateChannelAsync(new(
            publisherConfirmationsEnabled: true,
            publisherConfirmationTrackingEnabled: true,
            outstandingPublisherConfirmationsRateLimiter: null));
        if (Subscribes(question))
        {
            var consumer = new AsyncEventingBasicConsumer(_channel);
            consumer.ReceivedAsync += TakeAsync;
            await _channel.BasicQosAsync(0, Prefetch, global: false);
            await _channel.BasicConsumeAsync(Queue, autoAck: false, consumer);
        }

        return "";
    }

    /// <summary>The channel tracks confirms, so the call completes with its confirm.</summary>
    protected override Task PublishAsync(byte[] payload) =>
        _channel.BasicPublishAsync("", Queue, mandatory: false, Persistent, payload).AsTask();

    private static Task<IConnection> ConnectAsync(string server) =>
        new ConnectionFactory { Uri = new($"amqp://{server}") }.CreateConnectionAsync();

    private async Task TakeAsync(object sender, BasicDeliverEventArgs delivery)
    {
        Receiver.Take(delivery.Body.Span);
        if (delivery.DeliveryTag % MessagesPerAcknowledgement == 0)
        {
            await _channel.BasicAckAsync(delivery.DeliveryTag, multiple: true);
        }
    }
}
