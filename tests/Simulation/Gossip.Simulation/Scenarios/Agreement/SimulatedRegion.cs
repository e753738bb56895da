using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Takes the place of the actor that runs <see cref="Journal"/> on one node: it feeds the product's
/// index from the store, fires its timer, and publishes what it asks for.
/// </summary>
internal sealed class SimulatedRegion(Cluster cluster, SimulatedKeeper keeper) : IDisposable
{
    public const string Type = nameof(Journal);

    public static readonly string[] Ids = ["a", "b"];

    private readonly SimulatedNode _node = keeper.Node;
    private readonly TopicId _topic = keeper.Topic.Id;
    private EntityIndex? _index;
    private EntityReplica<JournalLine, JournalLine, JournalText> _replica = null!;
    private (IEntryStore Store, long TakenBack) _source;
    private bool _isCatchUpDue;
    private bool _hasNewErasures = true;

    public bool IsAttached => _index is not null;

    public bool IsIncomplete => _index?.Checkpoints.IsIncomplete is true;

    /// <summary>Why commands are refused, or what was reported; null if all is well.</summary>
    public string? Problem => IsIncomplete ? "entity-incomplete"
        : _index!.Checkpoints.Disputed is not null ? "an honest checkpoint is disputed"
        : null;

    public Checkpoint Checkpoint => _index!.Checkpoints.Current;

    public void Attach()
    {
        if (_index is null)
        {
            _index = EntityIndex.Open(":memory:", cluster.Shape.SegmentLength);
            _replica = new(new Journal(), keeper.Topic, _index);
            _source = (_node.Disk.Store, 0);
            cluster.Watch.Happened += Notice;
            cluster.Time.In(cluster.Draw.Around(AgreementSettings.EntitySettle / 4), Sweep);
        }
    }

    /// <summary>Returns the payload to publish for a command, or else why there is none.</summary>
    public Payload? Decide(string id, string label, out string? refusal)
    {
        Attach();
        CatchUp();
        refusal = IsIncomplete ? "entity-incomplete" : null;
        var line = new JournalLine(label);
        return refusal is null
            ? _replica.Write(new(id, line), _replica.Load(id).History.Current, [line])
            : null;
    }

    /// <summary>The states of all entities, one after the other.</summary>
    public JournalText Show()
    {
        CatchUp();
        return new(string.Join(
            "/ ", Ids.Select(id => _replica.Load(id).History.Current.State.Labels)));
    }

    public void Dispose() => _index?.Dispose();

    private void Notice(SimulatedNode where, Effect effect)
    {
        if (where == _node && effect is (Effect.Delivered or Effect.RaiseEvent(NodeEvent.Erased)))
        {
            _hasNewErasures |= effect is Effect.RaiseEvent;
            if (!_isCatchUpDue)
            {
                _isCatchUpDue = true;
                cluster.Time.In(TimeSpan.FromMilliseconds(1), CatchUp);
            }
        }
    }

    private void CatchUp()
    {
        _isCatchUpDue = false;
        if (!_node.IsUp)
        {
            return;
        }

        var (index, store) = (_index!, _node.Disk.Store);
        var source = ((IEntryStore)store, Done(store.HistoryAsync(_topic, default)).TakenBack);
        if (source != _source)
        {
            (_source, _hasNewErasures) = (source, true);
            index.Clear();
            Release(Frontier.Empty);
        }

        if (!index.Checkpoints.Standing.IsOf(keeper.Policy, keeper.Delivery))
        {
            _replica.Follow(keeper.View.Standing);
        }

        foreach (var entry in Done(store.ReadDeliveredAsync(
            _topic, index.Position, int.MaxValue, int.MaxValue, default))
            .TakeWhile(entry => entry.Position <= keeper.Delivery?.Position))
        {
            Add(entry, index, store);
        }

        if (_hasNewErasures)
        {
            _hasNewErasures = false;
            Done(EntityErasures.ApplyAsync(
                store, _topic, keeper.Delivery, null,
                erasure => _replica.Erase(erasure.Dot, erasure.Entry), default));
        }
    }

    private void Add(DeliveredEntry entry, EntityIndex index, IEntryStore store)
    {
        if (index.Position == 0)
        {
            foreach (var (payload, source) in new CheckpointCatalog(store)
                .ReadWithdrawnAsync(keeper.View, Type, default).ToBlockingEnumerable())
            {
                index.Checkpoints.Add(payload, source, isWithdrawn: true);
            }
        }

        if (index.Checkpoints.FollowsGap(entry.Entry)
            && Done(RemovalMarks.LacksNoEventsAsync(_topic, Type, store, default)))
        {
            index.Checkpoints.NoteEmptyBefore(entry.Entry);
        }

        _replica.Add(entry);
    }

    private void Sweep()
    {
        cluster.Time.In(AgreementSettings.EntitySettle, Sweep);
        if (!_node.IsUp)
        {
            return;
        }

        CatchUp();
        var now = _node.Clock.UnixMilliseconds;
        var (released, due) = CheckpointCycle.Sweep(
            _index!, now, AgreementSettings.EntitySettle, effectsPosition: null, keeper.IsCutOff);
        Done(_node.Disk.Store.WriteReaderAsync(
            _topic, new(RetentionHolds.Prefix + Type, _index!.Position), default));
        Release(released);
        if (due is not null)
        {
            _replica.WriteCheckpoint(due, now, int.MaxValue).SelectMany(page => page).ToList()
                .ForEach(part => keeper.Publish([part]));
        }
    }

    private void Release(Frontier released) =>
        _node.Holds.Release(_topic, Type, log => released.HeadOf(EventId.LogOf(log)));
}
