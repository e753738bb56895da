using Gossip.Actors.Keys;
using Gossip.Actors.Platform;
using Gossip.Actors.Platform.Threading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Keys;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Writes the past of a cluster. Each former node is a topic's real state machine with its own key,
/// loaded from the store of its predecessor. Fetching that store again would take quadratic time,
/// and an actor system for each would take minutes.
/// </summary>
internal sealed class AgeingHistory(IEntryStore store, int size)
{
    /// <summary>One in so many nodes rotates its key, which ends its log.</summary>
    private const int RotationInterval = 10;

    private const long Generation = 1;

    private static readonly TopicId Topic = TopicId.OfPublic(NodeWorker.Topic);

    private readonly NodeClock _clock = new(TimeProvider.System);

    /// <summary>Writes one entry for each message, by one node or by a new one each.</summary>
    public static async Task WriteAsync(string directory, int messages, int size, bool isAged)
    {
        using var data = DataDirectory.Open(directory);
        KeyFile.LoadOrCreate(data.Path).Dispose();
        await using var store = await SqliteStore.OpenAsync(
            data.Path, hasRunBefore: false, TimeProvider.System, CancellationToken.None);
        await store.JoinAsync(NodeWorker.Topic, null, CancellationToken.None);
        await new AgeingHistory(store, size).WriteAsync(messages, isAged ? 1 : messages);
    }

    private async Task WriteAsync(int messages, int messagesPerNode)
    {
        var next = P256Signer.Generate();
        foreach (var (node, numbers) in
            Enumerable.Range(1, messages).Chunk(messagesPerNode).Index())
        {
            using var key = next;
            next = P256Signer.Generate();
            var replica = await StartAsync(key);
            foreach (var number in numbers)
            {
                var payload = new Payload(AgeingWorker.PayloadOf(number, size));
                await HandleAsync(replica, new Signal.Publish(Topic, new(number), [payload]));
            }

            if ((node + 1) % RotationInterval == 0)
            {
                await HandleAsync(replica, new Signal.Rotate(Topic, new(messages + 1), next));
            }
        }

        next.Dispose();
    }

    private async Task<TopicReplica> StartAsync(P256Signer key)
    {
        var record = await store.LoadAsync(NodeWorker.Topic, Generation, CancellationToken.None);
        var replica = new TopicReplica(
            record with { OwnIncarnation = null }, new(key.Self, 1, NodeWorker.Network, ""), key,
            AgeingWorker.Options, RandomSource.NextNumber);
        await HandleAsync(replica, new Signal.Started());
        return replica;
    }

    /// <summary>Performs what concerns the store, until the replica asks for no more.</summary>
    private async Task HandleAsync(TopicReplica replica, Signal signal)
    {
        var outbox = new Outbox();
        replica.Handle(signal, _clock.Now, outbox);
        foreach (var effect in outbox.Drain())
        {
            if (effect is Effect.Persist(var commit))
            {
                await store.CommitAsync(commit, Generation, CancellationToken.None);
                await HandleAsync(replica, new Signal.Stored(Topic, commit.Number));
            }
            else if (effect is Effect.LoadHeaders or Effect.LookUpHeaders or Effect.LookUpErasures)
            {
                var answer = await StoreEffects.PerformAsync(store, effect, CancellationToken.None);
                await HandleAsync(replica, answer!);
            }
        }
    }
}
