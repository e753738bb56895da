using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Benchmarks.Cluster;
using Gossip.Host.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// A node with default settings and a <see cref="SteadyPublisher"/>. Unlike
/// <see cref="NodeWorker"/>, it keeps nothing for each message, so its memory is the node's own.
/// </summary>
/// <remarks>
/// A series is the messages of one publisher. They carry its number as their phase, and are
/// numbered from 0.
/// </remarks>
internal sealed class LargeTopicWorker : WorkerLoop
{
    public const string Verb = "large-topic-node";

    private JsonObject _setup = [];
    private GossipNode _node = null!;
    private SteadyPublisher _steady = null!;
    private FileInfo _writeAheadLog = null!;
    private long _writeAheadBytesMax;

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what switch
        {
            "set-up" => Do(() => _setup = question),
            "topic" => await DescribeTopicAsync(),
            "figures" => await TakeFiguresAsync(),
            "read" => await ReadAsync(),
            "stop-publishing" => await StopPublishingAsync(),
            "stop" => await StopAsync(),
            _ => await base.AnswerAsync(what, question),
        };

    protected override Task PublishAsync(byte[] payload) =>
        _node.PublishAsync(NodeWorker.Topic, payload, CancellationToken.None);

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var directory = (string)question["directory"]!;
        var options = new GossipOptions
        {
            Network = NodeWorker.Network,
            DataDirectory = directory,
            Listen = (string)question["listen"]!,
            Bootstrap = others,
            Topics = [NodeWorker.Topic],
            Retention = new()
            {
                TopicBytesMax = (long)_setup["quota"]!,
                Grace = TimeSpan.FromSeconds((double)_setup["grace"]!),
            },
        };
        StartupProfile.Begin(directory);
        _node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System);
        StartupProfile.End(directory);
        _writeAheadLog = new(Path.Combine(directory, $"{SqliteStore.FileName}-wal"));
        _steady = new(PublishSteadyAsync);
        return _node.Address!;
    }

    private async Task PublishSteadyAsync(int number)
    {
        await PublishAsync(
            new Sample((int)_setup["series"]!, 0, number, 0).ToBytes((int)_setup["size"]!));
        _writeAheadLog.Refresh();
        _writeAheadBytesMax = Math.Max(_writeAheadBytesMax, _writeAheadLog.Length);
    }

    private async Task<TopicStatus> StatusAsync() =>
        (await _node.TopicsAsync()).Single(topic => topic.Name == NodeWorker.Topic);

    private async Task<JsonObject> DescribeTopicAsync()
    {
        // Read first, so that the status covers these messages.
        var acknowledged = _steady.Acknowledged;
        var status = await StatusAsync();
        return new()
        {
            ["acknowledged"] = acknowledged,
            ["entries"] = status.Statistics.Entries,
            ["messages"] = status.Statistics.Payloads,
            ["bytes"] = status.Statistics.Bytes,
            ["delivered"] = new JsonObject(status.Clock.Components.Select(
                log => KeyValuePair.Create(log.Key.Name, (JsonNode?)log.Value))),
        };
    }

    /// <summary>Returns the figures since the last call.</summary>
    private async Task<JsonObject> TakeFiguresAsync()
    {
        var figures = await _steady.ReportAsync();
        figures["memory_bytes_max"] = Machine.MemoryBytesMax(Environment.ProcessId);
        figures["wal_bytes_max"] = Interlocked.Exchange(ref _writeAheadBytesMax, 0);
        figures["open_files"] = Machine.OpenFiles(Environment.ProcessId);
        Machine.ResetOwnMemoryBytesMax();
        return figures;
    }

    /// <summary>
    /// Reads the topic from its start, and returns the first number and the end of each series.
    /// </summary>
    /// <exception cref="BenchmarkException">A series has a gap or is out of order.</exception>
    private async Task<JsonObject> ReadAsync()
    {
        var found = new Dictionary<int, (int First, int End)>();
        await foreach (var message in _node.SubscribeAsync<ReadOnlyMemory<byte>>(
            NodeWorker.Topic.Value, new() { StopAtEnd = true }))
        {
            if (message.MissedEntries > 0)
            {
                // Retention has overtaken the reader, which is told so.
                found.Clear();
            }

            var (series, _, number, _) = Sample.Read(message.Value.Span);
            var (first, expected) = found.GetValueOrDefault(series, (number, number));
            found[series] = number == expected
                ? (first, number + 1)
                : throw new BenchmarkException(
                    $"Series {series} has message {number} in place of {expected}.");
        }

        return new(found.Select(series => KeyValuePair.Create(
            $"{series.Key}", (JsonNode?)new JsonArray(series.Value.First, series.Value.End))));
    }

    private async Task<JsonObject> StopPublishingAsync()
    {
        await _steady.StopAsync();
        return [];
    }

    private async Task<JsonObject> StopAsync()
    {
        await _steady.StopAsync();
        _steady.Dispose();
        await _node.DisposeAsync();
        return [];
    }
}
