using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Releases;

/// <summary>
/// The node of the release fixtures, with its topics and actors. The release writer compiles this
/// file too.
/// </summary>
internal sealed class ReleaseNode(GossipNode node) : IAsyncDisposable
{
    /// <summary>Has payloads of every kind, an erasure, and entries of other nodes.</summary>
    public static readonly TopicName News = new("news");

    /// <summary>Retention has removed most entries of this topic.</summary>
    public static readonly TopicName Numbers = new("numbers");

    /// <summary>Has what the actor "careful" published.</summary>
    public static readonly TopicName Echoes = new("echoes");

    /// <summary>Only a test that fails waits this long.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, string> _states = new();

    public GossipNode Node => node;

    public static GossipOptions Options(string directory, string? database = null) => new()
    {
        Network = "fixture",
        DataDirectory = directory,
        Listen = null,
        Cluster = false,
        Database = database,
    };

    public static async Task<ReleaseNode> StartAsync(GossipOptions options, TimeProvider time) =>
        new(await GossipNode.StartAsync(options, NullLoggerFactory.Instance, time, default));

    /// <summary>Publishes with a key. A later call returns the same receipts.</summary>
    public Task<ImmutableArray<Receipt>> PublishKeyedAsync() => node.PublishAsync(
        News,
        [new("first"u8.ToArray()), new("second"u8.ToArray())],
        new PublishOptions { Key = new("order-17") },
        default);

    /// <summary>
    /// Attaches "sum", whose state only a snapshot can restore; "careful", which has a snapshot and
    /// skips an entry; and "picky", which skips an entry and has no snapshot.
    /// </summary>
    public async Task AttachActorsAsync()
    {
        await AttachAsync(Numbers, "sum", keepsState: true, echoes: false);
        await AttachAsync(News, "careful", keepsState: true, echoes: true);
        await AttachAsync(News, "picky", keepsState: false, echoes: false);
    }

    public TopicActorStatus StatusOf(string actor) => node.Actors().Single(a => a.Name == actor);

    public string? StateOf(string actor) => _states.GetValueOrDefault(actor);

    /// <summary>Finds a topic by its name, or a topic with an owner by its label.</summary>
    public async Task<TopicStatus?> FindAsync(string label) => (await node.TopicsAsync(default))
        .SingleOrDefault(topic => topic.Name.Value.Split('@')[0] == label);

    public ValueTask DisposeAsync() => node.DisposeAsync();

    private async Task AttachAsync(TopicName topic, string name, bool keepsState, bool echoes) =>
        await node.AttachAsync(
            topic, name, () => new ReleaseActor(keepsState, echoes, s => _states[name] = s),
            default);
}
