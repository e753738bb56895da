using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Crash;

/// <summary>
/// A node whose entities are checkpointed and trimmed all the time. Each takes the numbers 1, 2, 3
/// … as commands, and its state shows whether they were applied once and in order.
/// </summary>
internal sealed class EntityNode(
    GossipNode node, IReplicatedEntities<EntityNode.Sequence> entities) : IAsyncDisposable
{
    public static readonly ImmutableArray<string> Ids = ["a", "b", "c"];

    /// <param name="directory">The node's data.</param>
    /// <param name="say">Takes "effect ID NUMBER KEY".</param>
    public static async Task<EntityNode> StartAsync(string directory, Action<string> say)
    {
        var moment = TimeSpan.FromMilliseconds(100);
        var node = await GossipNode.StartAsync(
            new()
            {
                DataDirectory = directory,
                Listen = null,
                Cluster = false,
                Sizes = new() { ActorSnapshotEvery = 20 },
                Times = new() { AcksTimeout = TimeSpan.FromMinutes(2) },
                Retention = new() { Grace = moment, SweepInterval = moment, EntitySettle = moment },
            },
            NullLoggerFactory.Instance, TimeProvider.System, default);
        var topic = (await node.TopicsAsync(default)).SingleOrDefault()?.Name
            ?? (await node.Policies.CreateAsync("numbers", new() { KeepBytes = 1 }, default)).Name;
        return new(node, await node.AttachEntitiesAsync(topic, new Sequence(say), default));
    }

    /// <summary>Stores a number; 0 only reads.</summary>
    public Task<Applied> AskAsync(string id, long number) =>
        entities.AskAsync<Applied>(id, number, default);

    /// <summary>Entries that retention has removed.</summary>
    public async Task<long> TrimmedAsync() =>
        (await node.EntityTopicOf((await node.TopicsAsync(default))[0].Name)
            .HistoryAsync(default)).Forgotten;

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [EventName("numbered")]
    internal sealed record Numbered(long Number);

    internal sealed record Applied(long Last, long OutOfTurn);

    internal sealed class Sequence(Action<string> say) : ReplicatedEntity<long, Numbered, Applied>
    {
        protected internal override Applied Empty => new(0, 0);

        protected internal override Decision Decide(Applied state, long command) =>
            command == 0 ? Reply(state) : Store(new Numbered(command));

        protected internal override Applied Apply(
            Applied state, Numbered change, EventContext context) =>
            new(change.Number, state.OutOfTurn + (change.Number == state.Last + 1 ? 0 : 1));

        protected internal override Task OnStoredAsync(
            StoredEvent<Numbered, Applied> stored, CancellationToken stop)
        {
            say($"effect {stored.Id} {stored.Event.Number} {stored.Key}");
            return Task.CompletedTask;
        }
    }
}
