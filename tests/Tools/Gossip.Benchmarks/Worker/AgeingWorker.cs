using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>A node of the case <c>ageing</c>, whose messages are numbered from 1.</summary>
internal sealed class AgeingWorker : WorkerLoop
{
    public const string Verb = "ageing-node";

    private const string Group = "workers";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(4);

    private GossipNode _node = null!;
    private long _position;
    private int _delivered;

    public static string[] Command { get; } = [.. Self.Command, Verb];

    /// <summary>What a node can do after each publish, when no cache has the answer.</summary>
    public static string[] Operations { get; } = ["round", "health", "metrics", "topics"];

    public static GossipOptions Options { get; } =
        new() { Network = NodeWorker.Network, Topics = [NodeWorker.Topic], AllowInMemory = true };

    private static string Topic => NodeWorker.Topic.Value;

    public static ReadOnlyMemory<byte> PayloadOf(int number, int size)
    {
        var payload = new byte[Math.Max(size, sizeof(int))];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        return payload;
    }

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        // A node that does not listen is a visitor, which connects only to the given address.
        var listen = (string)question["listen"]! is not "" and var at ? at : null;
        var options = Options with
        {
            DataDirectory = (string)question["directory"]!,
            Listen = listen,
            Bootstrap = others,
            Cluster = listen is not null,
            Discovery = new() { Exchange = listen is not null },
        };
        _node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System);
        _position = 0;
        _delivered = 0;
        return _node.Address ?? "";
    }

    protected override Task PublishAsync(byte[] payload) =>
        _node.PublishAsync(NodeWorker.Topic, payload, CancellationToken.None);

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what switch
        {
            "status" => new() { ["peers"] = _node.Status().PeersConnected },
            "members" => DescribeMembers(Akka.Cluster.Cluster.Get(_node.System)),
            "heap" => new() { ["bytes"] = GC.GetTotalMemory(forceFullCollection: true) },
            "stored" => await StoredAsync(),
            "cursor" => new() { ["cursor"] = await CursorOfAsync((int)question["number"]!) },
            "resume" => await ResumeAsync(
                (string)question["cursor"]!, (int)question["number"]!, (int)question["last"]!),
            "publish-numbers" => await DoAsync(PublishNumbersAsync(question)),
            "wait" => await DoAsync(WaitForMessagesAsync((int)question["messages"]!)),
            "wait-until-equal" => await DoAsync(NodeCluster.UntilAsync(
                async () => await _node.SyncAsync(null) is [{ IsEqual: true }],
                Deadline,
                "The nodes did not become equal.")),
            "join-group" => await DoAsync(_node.Groups.JoinAsync<ReadOnlyMemory<byte>>(
                Topic, Group, (_, _) => Task.CompletedTask)),
            "wait-for-group" => await DoAsync(NodeCluster.UntilAsync(
                () => Task.FromResult(_node.Groups.Find(Topic, Group) is { Lag: 0 }),
                Deadline,
                "The group did not handle all messages.")),
            "close" or "stop" => await DoAsync(_node.DisposeAsync().AsTask()),
            _ => await base.AnswerAsync(what, question),
        };

    private static async Task<JsonObject> DoAsync(Task work)
    {
        await work;
        return [];
    }

    private static int NumberOf(Message<ReadOnlyMemory<byte>> message) =>
        BinaryPrimitives.ReadInt32BigEndian(message.Value.Span);

    private async Task PublishNumbersAsync(JsonObject question)
    {
        foreach (var number in Enumerable.Range((int)question["first"]!, (int)question["count"]!))
        {
            await _node.PublishAsync(NodeWorker.Topic, PayloadOf(number, (int)question["size"]!));
            await RunOperationAsync((string?)question["operation"]);
        }
    }

    private async Task RunOperationAsync(string? operation)
    {
        switch (operation)
        {
            case "round":
                await _node.SyncAsync(null);
                break;
            case "health":
                await _node.CheckAsync();
                _ = _node.Status();
                break;
            case "metrics":
                await _node.MeasureTopicsAsync();
                CollectMetrics();
                break;
            case "topics":
                await _node.TopicsAsync();
                break;
        }
    }

    private static void CollectMetrics()
    {
        using var collector = new MeterListener();
        collector.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == GossipNode.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        collector.Start();
        collector.RecordObservableInstruments();
    }

    private async Task WaitForMessagesAsync(int messages)
    {
        await using var entries =
            _node.SubscribeAsync(NodeWorker.Topic, _position).GetAsyncEnumerator();
        while (_delivered < messages && await entries.MoveNextAsync())
        {
            _position = entries.Current.Position;
            _delivered += entries.Current.Entry.Header.PayloadCount;
        }
    }

    private async Task<JsonObject> StoredAsync()
    {
        var topic = (await _node.TopicsAsync()).Single(t => t.Name == NodeWorker.Topic);
        return new() { ["logs"] = topic.Statistics.Logs, ["bytes"] = topic.Statistics.Bytes };
    }

    private async Task<string> CursorOfAsync(int number) =>
        (await ReadAfter(null).FirstAsync(message => NumberOf(message) == number)).Cursor;

    /// <summary>Reads from the cursor of one message through the last message.</summary>
    private async Task<JsonObject> ResumeAsync(string cursor, int number, int last)
    {
        var unread = Enumerable.Range(number + 1, last - number).ToHashSet();
        var repeated = 0;
        try
        {
            await foreach (var read in ReadAfter(cursor).Select(NumberOf))
            {
                repeated += unread.Remove(read) ? 0 : 1;
                if (read == last)
                {
                    break;
                }
            }
        }
        catch (GossipException e) when (e.Code.StartsWith("cursor-", StringComparison.Ordinal))
        {
            return new() { ["refused"] = 1, ["lost"] = 0, ["repeated"] = 0 };
        }

        return new() { ["refused"] = 0, ["lost"] = unread.Count, ["repeated"] = repeated };
    }

    private IAsyncEnumerable<Message<ReadOnlyMemory<byte>>> ReadAfter(string? cursor) =>
        _node.SubscribeAsync<ReadOnlyMemory<byte>>(Topic, new() { Start = StartAt.After(cursor) });

    private static JsonObject DescribeMembers(Akka.Cluster.Cluster cluster) => new()
    {
        ["self"] = cluster.SelfUniqueAddress.Uid,
        ["listed"] = new JsonArray([.. cluster.State.Members.Select(m => m.UniqueAddress.Uid)]),
        ["count"] = cluster.State.Members.Count,
    };
}
