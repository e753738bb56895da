using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>A node of the case <c>failing-keys</c>, whose worker has the default options.</summary>
internal sealed class FailingKeysWorker : WorkerLoop
{
    public const string Verb = "failing-keys-node";

    private const string Topic = "orders";
    private const string Group = "billing";

    /// <summary>Each attempt takes as long as a call to a database, also if it fails.</summary>
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(5);

    private GossipNode _node = null!;
    private string _folder = "";

    public static string[] Command { get; } = [.. Self.Command, Verb];

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var options = new GossipOptions
        {
            DataDirectory = (string)question["directory"]!,
            Listen = (string)question["listen"]!,
            Bootstrap = others,
            Topics = [new(Topic)],
            Cluster = false,
        };
        _folder = Path.GetDirectoryName(options.DataDirectory)!;
        _node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System);
        return _node.Address!;
    }

    protected override Task PublishAsync(byte[] payload) => _node.PublishAsync(Topic, payload);

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question)
    {
        switch (what)
        {
            case "status":
                var group = _node.Groups.Find(Topic, Group);
                return new()
                {
                    ["peers"] = _node.Status().PeersConnected,
                    ["messages"] = (await _node.TopicsAsync()).Sum(t => t.Statistics.Payloads),
                    ["lag"] = group?.Lag,
                    ["dead_letters"] = group?.DeadLetters,
                };
            case "fill":
                await FillAsync((int)question["keys"]!, (int)question["size"]!);
                return [];
            case "join":
                await JoinAsync(new(_folder, (int)question["keys"]!));
                return [];
            case "stop":
                await _node.DisposeAsync();
                return [];
            default:
                return await base.AnswerAsync(what, question);
        }
    }

    /// <summary>A message begins with the number of its key, and its number in that key.</summary>
    private async Task FillAsync(int keys, int size)
    {
        for (var number = 0; number < KeyLedger.MessagesPerKey; number++)
        {
            await Parallel.ForAsync(
                0, keys, new ParallelOptions { MaxDegreeOfParallelism = 256 }, (key, stop) =>
                {
                    var payload = new byte[Math.Max(size, 2 * sizeof(int))];
                    BitConverter.TryWriteBytes(payload, key);
                    BitConverter.TryWriteBytes(payload.AsSpan(sizeof(int)), number);
                    return new(_node.PublishAsync(
                        Topic, payload, new PublishOptions { PartitionKey = $"key-{key}" }, stop));
                });
        }
    }

    private async Task JoinAsync(KeyLedger ledger) =>
        await _node.Groups.JoinAsync<ReadOnlyMemory<byte>>(Topic, Group, async (message, stop) =>
        {
            await Task.Delay(Work, TimeProvider.System, stop);
            var key = BitConverter.ToInt32(message.Value.Span);
            if (!ledger.TryHandle(key, BitConverter.ToInt32(message.Value.Span[sizeof(int)..])))
            {
                throw new TimeoutException("The service of this key is down.");
            }
        });
}
