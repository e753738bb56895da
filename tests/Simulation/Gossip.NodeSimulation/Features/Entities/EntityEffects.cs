using Gossip.Actors.Entities;

namespace Gossip.NodeSimulation;

/// <summary>Performs the side effects of entities, lets some fail, and checks them.</summary>
internal sealed class EntityEffects(EntitiesFeature feature)
{
    public const string Failure = "The side effect fails on purpose.";

    private readonly Dictionary<Notebook.Change, string> _keys = [];
    private readonly Dictionary<string, Notebook.Change> _changes = [];
    private readonly HashSet<string> _performed = [];

    private World World => feature.World;

    public void Perform(Instance instance, StoredEvent<Notebook.Change, Notebook.Page> stored)
    {
        // The nodes that have accepted one command have decided it at different times.
        var change = stored.Event is Notebook.Appended appended
            ? appended with { DecidedAt = default }
            : stored.Event;
        _keys.TryAdd(change, stored.Key);
        _changes.TryAdd(stored.Key, change);
        if (_keys[change] != stored.Key || _changes[stored.Key] != change)
        {
            feature.Fail("effect-key-changed", $"{stored.Event} has no single key of its own.");
        }

        if (stored.Event is not Notebook.Appended line)
        {
            return;
        }

        var command = feature.Events[line.Marker];
        if (!World.Accidents.Include(FaultKinds.DiskLoss)
            && (line.IsInvalid || !command.Writers.Any(store => MayPerform(instance, store))
                || !(stored.State.IsClosed || stored.State.ListMarkers().Contains(line.Marker))))
        {
            feature.Fail("effect-without-event", $"{instance} has not stored {line.Marker}.");
        }

        if (World.Now < command.At + command.Step.Duration("effect-fails"))
        {
            throw new InvalidOperationException(Failure);
        }

        _performed.Add(line.Marker);
    }

    /// <summary>Pending side effects are lost with a disk.</summary>
    public IEnumerable<Finding> FindMissing() =>
        from stored in feature.Events.Acknowledged
        where !_performed.Contains(stored.Marker) && stored.Writers.All(store => store.IsCurrent)
        select feature.Describe("effect-missing", $"{stored.Marker} had no side effect.");

    /// <summary>An instance takes over the side effects of a vacant seat.</summary>
    private bool MayPerform(Instance instance, StoreId writer) => writer == instance.Store
        || (instance.SharesTablesWith(writer.Disk) && World.Seats.WasVacated(writer.Disk));
}
