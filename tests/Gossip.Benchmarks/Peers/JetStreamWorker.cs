using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;
using NATS.Client.JetStream;

namespace Gossip.Benchmarks.Peers;

/// <summary>
/// A client of a stream with three replicas in files; its consumer is ordered, and acknowledges
/// nothing.
/// </summary>
internal sealed class JetStreamWorker : WorkerLoop
{
    private NatsJSContext _streams = null!;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        _streams = new(NatsWorker.Connect(others[0]));
        var stream = await CreateStreamAsync(_streams);
        var consumer = await stream.CreateOrderedConsumerAsync();
        Receiver.Following = Task.Run(async () =>
        {
            await foreach (var message in consumer.ConsumeAsync<byte[]>())
            {
                Receiver.Take(message.Data);
            }
        });
        return "";
    }

    protected override async Task PublishAsync(byte[] payload) =>
        (await _streams.PublishAsync(NatsWorker.Subject, payload)).EnsureSuccess();

    /// <summary>A cluster that has only just elected its leader may leave this unanswered.
    /// </summary>
    public static async Task<INatsJSStream> CreateStreamAsync(NatsJSContext streams, int tries = 3)
    {
        try
        {
            return await streams.CreateStreamAsync(
                new(NatsWorker.Subject, [NatsWorker.Subject]) { NumReplicas = 3 });
        }
        catch (NatsJSApiNoResponseException) when (tries > 1)
        {
            return await CreateStreamAsync(streams, tries - 1);
        }
    }
}
