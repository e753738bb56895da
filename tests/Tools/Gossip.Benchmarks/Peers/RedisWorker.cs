using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;
using StackExchange.Redis;

namespace Gossip.Benchmarks.Peers;

/// <summary>A client of a Redis stream. Reads block, so they have a connection of their own.
/// </summary>
internal sealed class RedisWorker : WorkerLoop
{
    private const string Stream = "benchmark";

    private IDatabase _writes = null!;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var settings = $"{others[0]},asyncTimeout=60000,connectTimeout=60000";
        _writes = (await ConnectionMultiplexer.ConnectAsync(settings)).GetDatabase();
        var reads = (await ConnectionMultiplexer.ConnectAsync(settings)).GetDatabase();
        Receiver.Following = Task.Run(() => FollowAsync(reads));
        return "";
    }

    protected override Task PublishAsync(byte[] payload) =>
        _writes.StreamAddAsync(Stream, "data", payload);

    private async Task FollowAsync(IDatabase reads)
    {
        for (var last = "0"; ;)
        {
            var read = await reads.ExecuteAsync(
                "XREAD", "COUNT", 1000, "BLOCK", 1000, "STREAMS", Stream, last);
            if (!read.IsNull)
            {
                var entries = (RedisResult[])read[0][1]!;
                last = (string)entries[^1][0]!;
                foreach (var entry in entries)
                {
                    Receiver.Take((byte[]?)entry[1][1]);
                }
            }
        }
    }
}
