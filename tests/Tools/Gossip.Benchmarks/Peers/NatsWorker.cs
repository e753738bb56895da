using System.Text.Json.Nodes;
using System.Threading.Channels;
using Gossip.Benchmarks.Worker;
using NATS.Client.Core;

namespace Gossip.Benchmarks.Peers;

/// <summary>A client of NATS core: a publish is not acknowledged.</summary>
internal sealed class NatsWorker : WorkerLoop
{
    public const string Subject = "benchmark";

    private NatsConnection _connection = null!;

    /// <summary>A connection that waits where it would drop messages, or give up.</summary>
    public static NatsConnection Connect(string server) => new(new NatsOpts
    {
        Url = server,
        SubPendingChannelFullMode = BoundedChannelFullMode.Wait,
        ConnectTimeout = TimeSpan.FromMinutes(1),
        CommandTimeout = TimeSpan.FromMinutes(1),
        RequestTimeout = TimeSpan.FromMinutes(1),
    });

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        _connection = Connect(others[0]);
        var subscription = await _connection.SubscribeCoreAsync<NatsMemoryOwner<byte>>(Subject);
        await _connection.PingAsync();
        Receiver.Following = Task.Run(async () =>
        {
            await foreach (var message in subscription.Msgs.ReadAllAsync())
            {
                using var data = message.Data;
                Receiver.Take(data.Span);
            }
        });
        return "";
    }

    protected override Task PublishAsync(byte[] payload) =>
        _connection.PublishAsync(Subject, payload).AsTask();
}
