using System.Text;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Features.Entities.Testing;

/// <summary>Entities of one class in memory, all of them live, for laws and simulations.</summary>
internal sealed class ModelEntities<TCommand, TEvent, TState> : IDisposable
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    private readonly ReplicatedEntity<TCommand, TEvent, TState> _entity;
    private readonly Dictionary<string, EntityHistory<TEvent, TState>> _live = [];

    public ModelEntities(ReplicatedEntity<TCommand, TEvent, TState> entity, TopicRef topic)
    {
        (_entity, Replica) = (entity, new(entity, topic, Index));
        Follow(CheckpointStanding.OfFounder(topic));
    }

    public EntityIndex Index { get; } = EntityIndex.Open(":memory:");

    public EntityReplica<TCommand, TEvent, TState> Replica { get; }

    /// <summary>All that a checkpoint could contain now.</summary>
    public Frontier Held => Index.Checkpoints.Read;

    public void Add(DeliveredEntry entry)
    {
        var settled = Replica.Settled;
        Update(Replica.Add(entry));
        if (!ReferenceEquals(settled, Replica.Settled))
        {
            _live.Clear();
        }
    }

    /// <summary>Applies the topic's policy and closed logs.</summary>
    public void Follow(CheckpointStanding standing)
    {
        var settled = Replica.Settled;
        Replica.Follow(standing);
        if (!ReferenceEquals(settled, Replica.Settled))
        {
            _live.Clear();
        }
    }

    public void Erase(Entry entry) => Update(Replica.Erase(entry));

    public EntityFold<TEvent, TState> FoldOf(string id) => HistoryOf(id).Current;

    /// <summary>The state as JSON, and the digest of its events.</summary>
    public (string State, UInt128 Events) Show(string id) =>
        (Encoding.UTF8.GetString(EntityJson.Write(FoldOf(id).State)), FoldOf(id).Digest);

    /// <summary>Returns the payload to publish; null when the command stores nothing.</summary>
    public Payload? Decide(EntityCommand command) => FoldOf(command.Id) is var now
        && !_entity.IsDeleted(now.State)
        && _entity.Decide(now.State, (TCommand)command.Command).Events is [_, ..] events
            ? Replica.Write(command, now, events)
            : null;

    /// <summary>Its next use goes on from a snapshot.</summary>
    public void Passivate(string id)
    {
        Replica.SaveSnapshot(id, HistoryOf(id));
        _live.Remove(id);
    }

    public void Dispose() => Index.Dispose();

    private EntityHistory<TEvent, TState> HistoryOf(string id) =>
        _live.TryGetValue(id, out var history) ? history : _live[id] = Replica.Load(id).History;

    private void Update(List<(string Id, EntityChange? Next)> changes)
    {
        foreach (var (id, next) in changes)
        {
            if (next is null || _live.GetValueOrDefault(id)?.TryAdd(next) is false)
            {
                _live.Remove(id);
            }
        }
    }
}
