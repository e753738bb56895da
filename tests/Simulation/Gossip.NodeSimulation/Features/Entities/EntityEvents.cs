namespace Gossip.NodeSimulation;

/// <summary>Remembers the commands that store lines, and checks states against them.</summary>
internal sealed class EntityEvents(EntitiesFeature feature)
{
    private static readonly Situation Concurrent = new("entities: concurrent events were merged");
    private static readonly Situation RetriedElsewhere =
        new("entities: a command was retried on another node");

    private readonly Dictionary<string, Event> _events = [];
    private readonly Dictionary<(StoreId Store, string Id), HashSet<string>> _shown = [];

    public IEnumerable<Event> Acknowledged => _events.Values.Where(one => one.IsAcknowledged);

    private World World => feature.World;

    public Event this[string marker] => _events[marker];

    /// <summary>Returns the lines that a node has shown, and so must keep showing.</summary>
    public HashSet<string> ListKnown(Instance instance, string id) =>
        World.Accidents.Include(FaultKinds.Fork | FaultKinds.DatabaseRestore)
            ? []
            : [.. _shown.GetValueOrDefault((instance.Store, id)) ?? []];

    /// <summary>A retry stores nothing on a node that has the event.</summary>
    public void RecordAttempt(Instance instance, string marker, Command step)
    {
        _events.TryAdd(marker, new(marker, step, World.Now));
        var command = _events[marker];
        World.Ledger.Count(RetriedElsewhere, command.Writers.Any(store => store != instance.Store));
        if (!ListKnown(instance, command.Entity).Contains(marker))
        {
            command.Writers.Add(instance.Store);
        }
    }

    public void RecordDecision(string marker, Notebook.Page state) =>
        _events.GetValueOrDefault(marker)?.Causes.Add(state.ListMarkers());

    /// <summary>Checks what holds even for a provisional state.</summary>
    public void Check(Instance instance, string id, Notebook.Page page, HashSet<string> known)
    {
        World.Ledger.Count(Concurrent, page.Lines.Exists(line => line.IsConcurrent));
        var markers = page.ListMarkers();
        if (markers.Exists(line => _events.GetValueOrDefault(line)?.IsFor(id) != true)
            || markers.SkipLast(1).Any(line => _events[line].Step.Has("closes"))
            || (markers.Count > 0 && page.Ticks != markers.Count))
        {
            feature.Fail("wrong-event", $"'{id}' at {instance} cannot be {page}.");
            return;
        }

        // A deletion that arrives late displaces the events that follow it in the order.
        if (!page.IsClosed && !instance.HasLostSeat
            && known.Except(markers).FirstOrDefault() is { } missing)
        {
            feature.Fail("regressed", $"{instance} had {missing}, and now has {page}.");
        }

        _shown.TryAdd((instance.Store, id), []);
        _shown[(instance.Store, id)].UnionWith(markers);
        if (!World.Accidents.Include(FaultKinds.Fork))
        {
            FindRepeated(instance.Machine, page).ToList().ForEach(World.Ledger.Add);
        }

        // The copy of a withdrawn event has a new place, and a destroyed event has none.
        if (!World.Accidents.Include(FaultKinds.DiskLoss))
        {
            CheckPlaces(instance, page, markers);
        }
    }

    /// <summary>A command counts once on each node that has accepted it, or once in all.</summary>
    public IEnumerable<Finding> FindRepeated(Machine machine, Notebook.Page page) =>
        from count in page.ListMarkers().CountBy(marker => marker)
        where count.Value > 1
        where feature.CountsOnce || count.Value > _events[count.Key].Writers.Count
        select feature.Describe("counted-twice", $"{machine} repeats {count.Key}: {page}");

    public IEnumerable<Finding> FindLost(Machine machine, string entity, Notebook.Page page) =>
        from stored in Acknowledged
        where stored.Entity == entity && !page.IsClosed
        where !page.ListMarkers().Contains(stored.Marker)
        where !World.Copies.WasDestroyed(stored.Marker)
        select feature.Describe("lost", $"'{entity}' at {machine} lacks {stored.Marker}.");

    private void CheckPlaces(Instance instance, Notebook.Page page, List<string> markers)
    {
        foreach (var (index, line) in page.Lines.Index())
        {
            if (_events[line.Marker].Causes is not [var causes])
            {
                continue;
            }

            if (causes.Except(markers[..index]).FirstOrDefault() is { } cause)
            {
                feature.Fail("order", $"{line.Marker} precedes {cause} at {instance}: {page}");
            }

            // The context also knows of a repeated command, which has left no line.
            var hasRepeats = feature.CountsOnce
                && markers.Take(index).Any(earlier => _events[earlier].Causes.Count > 1);
            if (!hasRepeats && (line.IsConcurrent != index > causes.Count
                || (line.Id is not null && line.LinesSeen != causes.Count)))
            {
                feature.Fail("context", $"The writer of {line} had {causes.Count} lines: {page}");
            }
        }
    }

    public sealed record Event(string Marker, Command Step, TimeSpan At)
    {
        public string Entity => Step.Text("entity");

        /// <summary>The nodes that may have stored it.</summary>
        public HashSet<StoreId> Writers { get; } = [];

        /// <summary>The lines of each state on which the command was decided.</summary>
        public List<List<string>> Causes { get; } = [];

        public bool IsAcknowledged { get; set; }

        public bool IsFor(string id) => Entity == id && !Step.Has("invalid");
    }
}
