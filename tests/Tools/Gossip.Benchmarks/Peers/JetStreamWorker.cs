using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;
using NATS.Client.Core;
using NATS.Client.JetStream;

namespace Gossip.Benchmarks.Peers;

/// <summary>
/// A client of a stream in files. Its consumer is ordered, acknowledges nothing, and reads into
/// pooled buffers.
/// </summary>
internal sealed class JetStreamWorker(int replicas) : WorkerLoop
{
    /// <summary>Ten times the default, so that a consumer rarely waits for its next pull.</summary>
    private const int PullMessages = 10_000;

    private NatsJSContext _streams = null!;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        _streams = new(NatsWorker.Connect(others[0]));
        var stream = await CreateStreamAsync(_streams, replicas);
        var consumer = await stream.CreateOrderedConsumerAsync();
        Receiver.Following = Task.Run(async () =>
        {
            await foreach (var message in consumer.ConsumeAsync<NatsMemoryOwner<byte>>(
                opts: new() { MaxMsgs = PullMessages }))
            {
                using var data = message.Data;
                Receiver.Take(data.Span);
            }
        });
        return "";
    }

    /// <summary>
    /// Many of these calls at once were measured to be faster than PublishConcurrentAsync.
    /// </summary>
    protected override async Task PublishAsync(byte[] payload) =>
        (await _streams.PublishAsync(NatsWorker.Subject, payload)).EnsureSuccess();

    /// <summary>A cluster that has only just elected its leader may leave this unanswered.
    /// </summary>
    public static async Task<INatsJSStream> CreateStreamAsync(
        NatsJSContext streams, int replicas, int tries = 60)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            return await streams.CreateStreamAsync(
                new(NatsWorker.Subject, [NatsWorker.Subject]) { NumReplicas = replicas },
                deadline.Token);
        }
        catch (Exception e)
            when (e is OperationCanceledException or NatsJSApiNoResponseException && tries > 1)
        {
            return await CreateStreamAsync(streams, replicas, tries - 1);
        }
    }
}
