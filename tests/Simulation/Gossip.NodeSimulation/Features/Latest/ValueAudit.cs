namespace Gossip.NodeSimulation;

/// <summary>Checks that all nodes, lists and watchers end with the writes that must win.</summary>
internal sealed class ValueAudit(LatestFeature latest)
{
    private readonly Dictionary<(Machine, string Key), Reading> _readings = [];

    public async Task RecordAsync(Instance instance, ValueWatcher watcher)
    {
        var list = await LatestFeature.GetValues(instance).ListAsync();
        foreach (var key in latest.Writer.Keys)
        {
            var state = await latest.Reader.ReadAsync(instance, key);
            var listed = list.SingleOrDefault(value => value.Key == key)?.Value;
            _readings[(instance.Machine, key)] =
                new(instance.Machine, key, state, listed, watcher.Find(key));
        }
    }

    public IEnumerable<Finding> FindUnmet() => _readings.Values.SelectMany(Judge);

    private IEnumerable<Finding> Judge(Reading reading)
    {
        var first = _readings.Values.First(other => other.Key == reading.Key);
        if (reading.State.Value != first.State.Value)
        {
            yield return latest.Describe("diverged", $"{reading}, but {first}.");
        }

        if (latest.Writer.Writes.Find(write => IsMissing(write, reading)) is { } missing)
        {
            yield return latest.Describe("lost", $"{reading}, although {missing} must win.");
        }

        if (reading.Listed != reading.State.Value)
        {
            yield return latest.Describe("list-differs", $"{reading}, unlike its list.");
        }

        if (reading.Watched != reading.State.Value)
        {
            yield return latest.Describe("watcher-differs", $"{reading}, unlike its watcher.");
        }
    }

    private bool IsMissing(ValueWrite write, Reading reading) =>
        write.Key == reading.Key && write.IsAcknowledged && write.WinsOver(reading.State.Winner)
        && !latest.World.Copies.WasDestroyed(write.Marker) && !WasLostWithSuccessor(write)
        && !latest.Snapshots.MayHaveDropped(write, reading.State);

    private bool WasLostWithSuccessor(ValueWrite write) => latest.Writer.Writes.Exists(
        other => other.Key == write.Key && !write.WinsOver(other)
            && latest.World.Copies.WasLostWith(other.Marker, write.Marker, write.AcknowledgedAt));

    private sealed record Reading(
        Machine Machine, string Key, ValueState State, string? Listed, string? Watched)
    {
        public override string ToString() => $"{Machine} has {State} for {Key}";
    }
}
