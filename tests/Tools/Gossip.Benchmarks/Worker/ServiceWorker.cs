using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>An instance of a service. Its subscriber is the worker of a consumer group.</summary>
/// <param name="hasSeat">Whether its database, if it is given one, is shared.</param>
internal sealed class ServiceWorker(bool hasSeat) : WorkerLoop
{
    public const string Verb = "service";
    public const string InSeat = "in-seat";
    public const string Topic = "orders";

    private static readonly TimeSpan ReadyDeadline = TimeSpan.FromMinutes(4);

    private GossipNode _node = null!;

    /// <summary>Without a port, an instance in a seat is connected through its database.</summary>
    public bool Listens { get; init; } = true;

    public static GossipOptions OptionsOfSeat(string database) => new()
    {
        SharedDatabase = database,
        Listen = NodeCluster.AnyPort,
        Topics = [new(Topic)],
    };

    public static Task WaitUntilReadyAsync(GossipNode node) => NodeCluster.UntilAsync(
        async () => (await node.CheckAsync()).IsEmpty, ReadyDeadline, "A node is not ready.");

    public static async Task<long> CountMessagesAsync(GossipNode node) =>
        (await node.TopicsAsync()).Single(topic => topic.Name.Value == Topic).Statistics.Payloads;

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question)
    {
        switch (what)
        {
            case "status":
                return new()
                {
                    ["peers"] = _node.Status().PeersConnected,
                    ["messages"] = await CountMessagesAsync(_node),
                };
            case "first-message":
                return new() { ["seconds"] = await MeasureFirstMessageAsync() };
            case "stop":
                await _node.DisposeAsync();
                return [];
            default:
                return await base.AnswerAsync(what, question);
        }
    }

    protected override Task PublishAsync(byte[] payload) => _node.PublishAsync(Topic, payload);

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var database = (string?)question["database"];
        var options = hasSeat ? OptionsOfSeat(database!) : new()
        {
            DataDirectory = (string)question["directory"]!,
            Database = database,
            Listen = (string)question["listen"]!,
            Bootstrap = others,
            Cluster = false,
            Topics = [new(Topic)],
        };
        _node = await GossipNode.StartAsync(
            Listens ? options : options with { Listen = null }, NullLoggerFactory.Instance,
            TimeProvider.System);
        await WaitUntilReadyAsync(_node);
        if (Subscribes(question))
        {
            await _node.Groups.JoinAsync<ReadOnlyMemory<byte>>(Topic, "workers", HandleAsync);
        }

        return _node.Address ?? "";
    }

    /// <summary>Starts a worker with the default options, and gives it one message.</summary>
    private async Task<double> MeasureFirstMessageAsync()
    {
        var began = TimeProvider.System.GetTimestamp();
        var handled =
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _node.Groups.JoinAsync<ReadOnlyMemory<byte>>(
            Topic, "workers", (_, _) => Task.FromResult(handled.TrySetResult()));
        await PublishAsync(new byte[256]);
        await handled.Task;
        var elapsed = TimeProvider.System.GetElapsedTime(began);

        // Otherwise the next start could be timed with this message.
        await _node.Groups.WaitUntilIdleAsync(Topic, "workers");
        return elapsed.TotalSeconds;
    }

    private Task HandleAsync(Message<ReadOnlyMemory<byte>> message, CancellationToken stop)
    {
        Receiver.Take(message.Value.Span);
        return Task.CompletedTask;
    }
}
