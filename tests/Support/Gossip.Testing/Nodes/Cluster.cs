using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>
/// Whole nodes in this process: real actors, stores and, unless told otherwise, sockets.
/// </summary>
internal sealed class Cluster(MemoryNetwork? memory = null, bool onDisk = true) : IAsyncDisposable
{
    public static readonly TopicName Topic = new("news");

    /// <summary>
    /// Only a test that fails waits so long. On a busy machine, a process can take two minutes
    /// to start.
    /// </summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly List<GossipNode> _nodes = [];
    private readonly Dictionary<string, P256Signer> _keys = [];
    private int _started;

    public ILoggerFactory Logs { get; init; } = NullLoggerFactory.Instance;

    /// <summary>HOCON over what the nodes' actor systems are shipped with.</summary>
    public string Akka { get; set; } = "";

    /// <summary>Changes the options of every node, by its name.</summary>
    public Func<string, GossipOptions, GossipOptions> Tune { get; init; } = (_, same) => same;

    /// <summary>Chooses the clock of a node, by its name.</summary>
    public Func<string, TimeProvider> Time { get; init; } = _ => TimeProvider.System;

    public MessageTypes Messages { get; } = new();

    public string DirectoryOf(string name) => Path.Combine(_directory.FullName, name);

    public Task<GossipNode> StartAsync(
        string name, Func<GossipOptions, GossipOptions>? with, params GossipNode[] bootstrap) =>
        StartAsync(name, with, null, bootstrap);

    /// <summary>With a store of the test's own.</summary>
    public async Task<GossipNode> StartAsync(
        string name, Func<GossipOptions, GossipOptions>? with, IEntryStore? store,
        params GossipNode[] bootstrap)
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            DataDirectory = onDisk ? DirectoryOf(name) : null,
            Listen = memory is null ? "127.0.0.1:0" : $"{name}:{++_started}",
            Bootstrap = [.. bootstrap.Select(n => n.Address!)],
            Topics = [Topic],
            Cluster = false,
            MembersOnly = RigDefaults.MembersOnly,
            Discovery = new() { Exchange = false }, // A test says who is connected with whom.
            Times = RigDefaults.Times with
            {
                RoundInterval = TimeSpan.FromSeconds(0.2),
                AcksTimeout = Deadline,
            },
        };
        options = Tune(name, with is null ? options : with(options)) with { AllowInMemory = true };
        var parts = new GossipDependencies
        {
            Akka = Akka,
            Messages = Messages,
            Store = store,
            IsSecretNew = MemberSecret.CreateIfMissing(options.MemberSecretFile),
        };
        if (memory is not null)
        {
            var keys = _keys[name] = _keys.GetValueOrDefault(name) ?? P256Signer.Generate();
            parts = parts with
            {
                Signer = keys,
                Transport = new MemoryTransport(
                    memory, name, keys.Self, options.Times, options.Sizes, TimeProvider.System),
            };
        }

        var node = await GossipNode.StartAsync(
            options, parts, Logs, Time(name), CancellationToken.None);
        _nodes.Add(node);
        return node;
    }

    public async Task StopAsync(GossipNode node)
    {
        _nodes.Remove(node);
        await node.DisposeAsync();
    }

    /// <summary>Like a SIGKILL: the node tells neither its peers nor the cluster.</summary>
    public async Task KillAsync(GossipNode node)
    {
        await node.System.Terminate();
        await StopAsync(node);
    }

    public static Task<ImmutableArray<Receipt>> PublishAsync(GossipNode node, string text) =>
        node.PublishAsync(
            Topic, [new Payload(Encoding.UTF8.GetBytes(text))], CancellationToken.None);

    /// <summary>Every payload that the node delivered, in its order.</summary>
    public static async Task<List<string>> ReadAllAsync(GossipNode node)
    {
        var texts = new List<string>();
        long after = 0;
        while (await node.ReadAsync(Topic, after, 1000, CancellationToken.None) is
            { IsEmpty: false } page)
        {
            texts.AddRange(page
                .SelectMany(d => d.Payloads)
                .Select(p => Encoding.UTF8.GetString(p.Data.Span)));
            after = page[^1].Position;
        }

        return texts;
    }

    public static async Task<TopicStatus> StatusAsync(GossipNode node) =>
        (await node.TopicsAsync(CancellationToken.None)).Single(t => t.Name == Topic);

    /// <summary>Waits until these nodes hold so many payloads, under one root.</summary>
    public static async Task ConvergeAsync(int payloads, params GossipNode[] nodes)
    {
        var statuses = new List<TopicStatus>();
        await UntilAsync(
            async () =>
            {
                statuses.Clear();
                foreach (var node in nodes)
                {
                    statuses.Add(await StatusAsync(node));
                }

                return statuses.All(s => s.Statistics.Payloads == payloads)
                    && statuses.DistinctBy(s => s.Root).Count() == 1;
            },
            () => string.Join("; ", statuses.Select(s => $"{s.Statistics.Payloads} {s.Root}")));
    }

    /// <summary>Runs rounds until so many peers share a topic, and all were equal.</summary>
    public static Task CompareAsync(GossipNode node, int peers) => UntilAsync(
        async () => (await node.SyncAsync(null, default)).Count(round => round.IsEqual) == peers,
        () => $"not equal with {peers} peers");

    public static async Task UntilAsync(Func<Task<bool>> condition, Func<string> describe)
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > Deadline)
            {
                throw new TimeoutException($"not within {Deadline}: {describe()}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.ToArray())
        {
            await StopAsync(node);
        }

        _directory.Delete(recursive: true);
    }
}
