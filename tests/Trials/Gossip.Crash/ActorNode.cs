using System.Buffers.Binary;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Crash;

/// <summary>A node with many topic actors, alone in its network.</summary>
internal sealed class ActorNode : IAsyncDisposable
{
    private const int PageEntries = 1000;
    private const int Publishers = 16;

    private readonly GossipNode _node;
    private readonly (TopicName Topic, IActorRef Actor)[] _actors;

    private ActorNode(GossipNode node, (TopicName Topic, IActorRef Actor)[] actors) =>
        (_node, _actors) = (node, actors);

    public static async Task<ActorNode> StartAsync(
        string directory, int topics, int each, CancellationToken stop)
    {
        var names = Enumerable.Range(1, topics).Select(i => new TopicName($"topic-{i}")).ToArray();
        var node = await GossipNode.StartAsync(
            new()
            {
                DataDirectory = directory,
                Listen = null,
                Cluster = false,
                Topics = [.. names],
                Sizes = new() { ActorSnapshotEvery = 20 },
            },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        var actors = new List<(TopicName Topic, IActorRef Actor)>();
        foreach (var name in names)
        {
            for (var i = 1; i <= each; i++)
            {
                actors.Add((name, await node.AttachAsync(
                    name, $"tally-{i}", () => new TallyActor(), stop)));
            }
        }

        return new(node, [.. actors]);
    }

    /// <summary>Publishes to every topic in turn, as fast as it goes.</summary>
    public Task LoadAsync(CancellationToken stop) => Task.WhenAll(
        Enumerable.Range(0, Publishers).Select(async publisher =>
        {
            for (var number = publisher; !stop.IsCancellationRequested; number += Publishers)
            {
                await PublishAsync(number, stop);
            }
        }));

    public Task PublishAsync(int number, CancellationToken stop)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        return _node.PublishAsync(_actors[number % _actors.Length].Topic, bytes, stop);
    }

    /// <summary>How many payloads the topics hold, and how many actors counted otherwise.</summary>
    public async Task<(long Payloads, int Wrong)> JudgeAsync(CancellationToken stop)
    {
        var (payloads, wrong) = (0L, 0);
        foreach (var topic in _actors.GroupBy(actor => actor.Topic))
        {
            var entries = new List<DeliveredEntry>();
            while (await _node.ReadAsync(
                topic.Key, entries.LastOrDefault()?.Position ?? 0, PageEntries, stop) is
                { IsEmpty: false } page)
            {
                entries.AddRange(page);
            }

            var expected = TallyActor.Recount(entries);
            payloads += expected.Count;

            // Answered once the actor has had every entry that was there.
            var tallies = await Task.WhenAll(topic.Select(
                actor => actor.Actor.Ask<(long, long)>("tally", stop)));
            wrong += tallies.Count(tally => tally != expected);
        }

        return (payloads, wrong);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();
}
