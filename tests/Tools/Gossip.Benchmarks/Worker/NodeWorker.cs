using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol;
using Gossip.Host.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>A node as any application starts it, with a subscriber.</summary>
internal sealed class NodeWorker : WorkerLoop
{
    public const string Verb = "node";

    public const string Network = "benchmark";

    /// <summary>Peers of a node that is no member of a cluster: the most that a mesh has.</summary>
    public const int OverlayConnections = 12;

    public static readonly TopicName Topic = new("benchmark");

    private CancellationTokenSource _stop = new();
    private GossipNode? _node;
    private HopCounter? _hops;
    private LinkObserver? _observer;
    private Task<JsonObject>? _repair;
    private TopicName[] _topics = [Topic];
    private int _published;

    /// <summary>Off unless a case needs it, because a watcher makes each entry cost more.</summary>
    private bool _watchesRounds;
    private DisconnectCounter? _disconnects;

    /// <summary>If set, the node publishes with them through IGossipPublisher.</summary>
    public PublishOptions? Options { get; init; }

    /// <summary>The topic that is measured.</summary>
    public TopicName MainTopic { get; init; } = Topic;

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what switch
        {
            "hops" => new()
            {
                ["hops"] = new JsonArray(
                    [.. (await _hops!.CountAsync(_stop.Token)).Select(h => (JsonNode)h)]),
            },
            "status" => Status(),
            "disconnects" => new()
            {
                ["count"] = (_disconnects ??= new(_node!, _stop.Token)).Count,
            },
            "publish-other" => await _observer!.PublishAsync(_stop.Token),
            "observed" => _observer!.Report(),
            "topic" => await TopicAsync(),
            "verify" => await VerifyAsync(),
            "watch-rounds" => Do(() => _watchesRounds = true),
            "repair" => _repair is { IsCompleted: true } ? await _repair : [],
            "profile" => Do(() => CpuProfile.ThreadClock = ThreadTime.Nanoseconds),
            "stages" => StageTimes(),
            "close" or "stop" => await CloseAsync(),
            _ => await base.AnswerAsync(what, question),
        };

    protected override Task PublishAsync(byte[] payload)
    {
        var topic = _topics[_published++ % _topics.Length];
        return Options is null
            ? _node!.PublishAsync(topic, payload, CancellationToken.None)
            : _node!.PublishAsync(topic.Value, payload, Options, CancellationToken.None);
    }

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        _topics = [.. Enumerable.Range(0, question["topics"]!.GetValue<int>())
            .Select(i => i == 0 ? MainTopic : new TopicName($"{MainTopic}-{i}"))];
        var options = new GossipOptions
        {
            Network = Network,
            DataDirectory = question["directory"]!.GetValue<string>(),
            Listen = question["listen"]!.GetValue<string>() is not "" and var at ? at : null,
            Transport = Enum.Parse<TransportKind>((string)question["transport"]!, ignoreCase: true),
            Bootstrap = others,

            // The cases with WebSockets and with separate hosts have no secret.
            MembersOnly = false,
            Topics = [.. _topics],
        };
        if (question["overlay"]!.GetValue<bool>())
        {
            options = options with
            {
                Cluster = false,
                Discovery = new() { Connections = OverlayConnections },
            };
        }

        var proxy = question["proxy"]?.GetValue<string>();
        if (proxy is not null)
        {
            options = options with { Advertise = proxy, Topics = [Topic, LinkObserver.Topic] };
        }

        StartupProfile.Begin(options.DataDirectory);
        _node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, _stop.Token);
        _hops = new(_node);
        _observer = proxy is null ? null : new(_node, _stop.Token);
        _repair = _watchesRounds ? RepairAsync(_node.WatchAsync(_stop.Token)) : null;
        var topic = (await _node.TopicsAsync(_stop.Token)).Single(t => t.Name == MainTopic);
        // A node that was away may have caught up by now: then the caller says where to begin.
        var after = question["after"]?.GetValue<long>() ?? topic.Position;
        Receiver.Arm(question["phase"]!.GetValue<int>());
        if (Subscribes(question))
        {
            var following = _topics.Select(name =>
                Task.Run(() => FollowAsync(name, name == MainTopic ? after : 0, _stop.Token)));
            Receiver.Following = Task.WhenAny(following).Unwrap();
        }

        StartupProfile.End(options.DataDirectory);
        return _node.Address ?? "";
    }

    private async Task FollowAsync(TopicName topic, long after, CancellationToken stop)
    {
        await foreach (var delivered in _node!.SubscribeAsync(topic, after, stop))
        {
            using var _ = CpuProfile.Measure(Stage.Deliver);
            if (topic == MainTopic)
            {
                _hops!.Add(delivered.Entry);
            }

            foreach (var payload in delivered.Entry.Payloads)
            {
                Receiver.Take(payload.Data.Span);
            }
        }
    }

    private static JsonObject StageTimes() => new(CpuProfile.All.Select(s =>
        KeyValuePair.Create(s.Key.ToString(), (JsonNode?)(s.Value / 1e9)))
        .Append(KeyValuePair.Create(
            "GcPauses", (JsonNode?)GC.GetTotalPauseDuration().TotalSeconds)));

    private JsonObject Status()
    {
        var status = _node!.Status();
        return new()
        {
            ["peers"] = status.PeersConnected,
            ["faults"] = new JsonArray([.. status.NotReady.Select(r => (JsonNode)r)]),
            ["counters"] = new JsonObject(status.Counters
                .Where(c => c.Value > 0)
                .Select(c => KeyValuePair.Create(c.Key, (JsonNode?)c.Value))),
        };
    }

    private async Task<JsonObject> TopicAsync()
    {
        var topic = (await _node!.TopicsAsync(_stop.Token)).Single(t => t.Name == MainTopic);
        return new()
        {
            ["entries"] = topic.Statistics.Entries,
            ["payloads"] = topic.Statistics.Payloads,
            ["bytes"] = topic.Statistics.Bytes,
            ["root"] = topic.Root.ToString(),
            ["position"] = topic.Position,
        };
    }

    /// <summary>The first round in which one side lacked something.</summary>
    private static async Task<JsonObject> RepairAsync(IAsyncEnumerable<NodeEvent> events)
    {
        await foreach (var happened in events)
        {
            if (happened is NodeEvent.Exchanged(var round) && round.Sent + round.Received > 0)
            {
                return new()
                {
                    ["differences"] = round.Sent + round.Received,
                    ["seconds"] = Math.Round(round.Seconds, 3),
                    ["outcome"] = round.Outcome,
                    ["metadata_bytes_max"] = round.Topics.Sum(topic => topic.BytesMax),
                };
            }
        }

        return [];
    }

    private async Task<JsonObject> VerifyAsync()
    {
        var found = new JsonObject();
        await foreach (var topic in _node!.VerifyAsync(Topic, null, _stop.Token))
        {
            found["entries"] = topic.Entries;
            found["damaged"] = topic.Damaged + topic.Missing;
        }

        return found;
    }

    /// <summary>Stops the node. It may be started again: its code is compiled then.</summary>
    private async Task<JsonObject> CloseAsync()
    {
        await _stop.CancelAsync();
        _stop.Dispose();
        _stop = new();
        if (_node is not null)
        {
            await _node.DisposeAsync();
        }

        return [];
    }
}
