namespace Gossip.NodeSimulation;

/// <summary>Remembers the commands that store events, and checks states against them.</summary>
internal sealed class EntityEvents(EntitiesFeature feature)
{
    private static readonly Situation Concurrent = new("entities: concurrent events were merged");
    private static readonly Situation RetriedElsewhere =
        new("entities: a command was retried on another node");

    private readonly Dictionary<string, Event> _events = [];

    private World World => feature.World;

    public void RecordAttempt(Instance instance, string entity, string marker)
    {
        _events.TryAdd(marker, new(entity, marker));
        _events[marker].Attempts.Add(instance);
        World.Ledger.Count(RetriedElsewhere, _events[marker].Disks > 1);
    }

    public void RecordReply(Instance instance, string marker, Notebook.Page reply)
    {
        var markers = reply.ListMarkers();
        _events[marker].Causes ??= [.. markers.TakeWhile(other => other != marker)];
        if (!markers.Contains(marker))
        {
            feature.Fail("reply-lacks-event", $"{instance} answered {marker} with {reply}.");
        }
    }

    public void RecordEffect(string marker, string key)
    {
        _events[marker].EffectKey ??= key;
        if (_events[marker].EffectKey != key)
        {
            feature.Fail("effect-key-changed", $"The side effect of {marker} has two keys.");
        }
    }

    /// <summary>Checks what holds even for a provisional state.</summary>
    public void CheckOrder(Instance instance, Notebook.Page page)
    {
        World.Ledger.Count(Concurrent, page.Lines.Exists(line => line.IsConcurrent));

        // The copy of a withdrawn event has a new place, and a destroyed event has none.
        if (World.Accidents.Include(FaultKinds.DiskLoss))
        {
            return;
        }

        var markers = page.ListMarkers();
        foreach (var (index, marker) in markers.Index())
        {
            if (_events[marker] is { Attempts: [_], Causes: { } causes }
                && causes.Except(markers[..index]).FirstOrDefault() is { } cause)
            {
                feature.Fail("order", $"{marker} does not follow {cause} at {instance}: {page}");
            }
        }
    }

    /// <summary>A command counts once on each node that has accepted it, or once in all.</summary>
    public IEnumerable<Finding> FindRepeated(Machine machine, Notebook.Page page) =>
        from count in page.ListMarkers().CountBy(marker => marker)
        where count.Value > (feature.CountsOnce ? 1 : _events[count.Key].Disks)
        select feature.Describe("counted-twice", $"{machine} repeats {count.Key}: {page}");

    public IEnumerable<Finding> FindLost(Machine machine, string entity, Notebook.Page page) =>
        from stored in _events.Values
        where stored.Entity == entity && stored.IsAcknowledged
        where !page.ListMarkers().Contains(stored.Marker)
        where !World.Copies.WasDestroyed(stored.Marker)
        select feature.Describe("lost", $"'{entity}' at {machine} lacks {stored.Marker}.");

    /// <summary>Pending side effects are lost with the disk of their node.</summary>
    public IEnumerable<Finding> FindMissingEffects() =>
        from stored in _events.Values
        where stored is { IsAcknowledged: true, EffectKey: null }
        where stored.Attempts.TrueForAll(at => at.Store.IsCurrent)
        select feature.Describe("effect-missing", $"{stored.Marker} had no side effect.");

    private sealed record Event(string Entity, string Marker)
    {
        public List<Instance> Attempts { get; } = [];

        /// <summary>What preceded the event in the first reply; null without a reply.</summary>
        public List<string>? Causes { get; set; }

        public string? EffectKey { get; set; }

        public bool IsAcknowledged => Causes is not null;

        public int Disks => Attempts.DistinctBy(at => at.Store).Count();
    }
}
