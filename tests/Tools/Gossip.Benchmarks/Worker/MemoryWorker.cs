using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// A node with one memory topic, a named subscription, a worker of a consumer group, and a reader
/// that stops after its first message.
/// </summary>
internal sealed class MemoryWorker : WorkerLoop
{
    public const string Verb = "memory-node";

    private const string Topic = TopicName.MemoryPrefix + "readings";

    /// <summary>A node that has just started must first connect, also on a busy machine.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMinutes(2);

    private GossipNode? _node;
    private IAsyncEnumerator<Message<byte[]>>? _stopped;
    private Task _reading = Task.CompletedTask;
    private long _read;
    private long _handled;

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what switch
        {
            "status" => new() { ["peers"] = _node!.Status().PeersConnected },
            "announce" => await AnnounceAsync(),
            "measure" => await MeasureAsync(),
            "resume" => await ResumeAsync(),
            "close" or "stop" => await CloseAsync(),
            _ => await base.AnswerAsync(what, question),
        };

    protected override Task PublishAsync(byte[] payload) => _node!.PublishAsync(Topic, payload);

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var options = new GossipOptions
        {
            Network = NodeWorker.Network,
            DataDirectory = (string)question["directory"]!,
            Listen = (string)question["listen"]!,
            Bootstrap = others,
            Topics = [new(Topic)],
        };
        _node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System);
        if (Subscribes(question))
        {
            await _node.Groups.JoinAsync<byte[]>(Topic, "workers", (_, _) => CountHandled());
            _stopped = _node.SubscribeAsync<byte[]>(Topic).GetAsyncEnumerator();
            _reading = Task.WhenAll(_stopped.MoveNextAsync().AsTask(), ReadAsync());
        }

        return _node.Address!;
    }

    private Task CountHandled()
    {
        Interlocked.Increment(ref _handled);
        return Task.CompletedTask;
    }

    private async Task ReadAsync()
    {
        await foreach (var message in _node!.SubscribeAsync<byte[]>(Topic, new() { Name = "log" }))
        {
            _read++;
            await message.AcknowledgeAsync();
        }
    }

    /// <summary>Begins a log, and waits until the peer has it.</summary>
    private async Task<JsonObject> AnnounceAsync()
    {
        var options = new PublishOptions { Acks = Acks.Peers(1), AcksTimeout = ConnectTimeout };
        await _node!.PublishAsync(Topic, new byte[] { 1 }, options);
        return [];
    }

    private async Task<JsonObject> MeasureAsync()
    {
        if (_reading.Exception is { } failure)
        {
            throw new BenchmarkException($"A reader has failed: {failure}");
        }

        var topic = (await _node!.TopicsAsync()).Single(t => t.Name.Value == Topic);
        return new()
        {
            ["entries"] = topic.Statistics.Entries,
            ["logs"] = topic.Clock.Components.Count,
            ["read"] = Interlocked.Read(ref _read),
            ["handled"] = Interlocked.Read(ref _handled),
            ["heap_bytes"] = GC.GetTotalMemory(forceFullCollection: true),
        };
    }

    /// <summary>Lets the reader that has stopped go on to the end of the topic.</summary>
    private async Task<JsonObject> ResumeAsync()
    {
        var newest = (await _node!.TopicsAsync()).Single(t => t.Name.Value == Topic).Position;
        var missed = 0L;
        while (_stopped!.Current.Position.Position < newest && await _stopped.MoveNextAsync())
        {
            missed += _stopped.Current.MissedEntries;
        }

        return new() { ["missed"] = missed };
    }

    private async Task<JsonObject> CloseAsync()
    {
        await _node!.DisposeAsync();
        return [];
    }
}
