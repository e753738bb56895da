namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// What this node has delivered in a topic, and therefore what its next entry follows. The logs are
/// also kept in the order of their last delivery, so that a writer finds what is new without
/// reading every log.
/// </summary>
internal sealed class CausalPast
{
    private const long StoredVersion = 1;

    private readonly TopicState _topic;

    /// <summary>The logs at the start, the newest first. Most of them never advance.</summary>
    private readonly LogId[] _stored;
    private readonly LinkedList<(LogId Log, long Version)> _newestFirst = [];
    private readonly Dictionary<LogId, LinkedListNode<(LogId Log, long Version)>> _places = [];

    public CausalPast(TopicState topic)
    {
        (_topic, Implied) = (topic, new(topic));

        // The order of the last deliveries is not stored, but implied logs are the older ones.
        var delivered = topic.Logs.ReadOnlyValues.Where(log => log.Delivered > 0)
            .Select(log => (log.Log, log.Delivered, log.ImpliedAt)).ToList();
        var byAge = delivered.OrderBy(log => log.ImpliedAt != log.Delivered);
        _stored = [.. byAge.Select(log => log.Log).Reverse()];
        Clock = VectorClock.OfDelivered(delivered.Select(log => (log.Log, log.Delivered)));
    }

    public ImpliedLogs Implied { get; }

    /// <summary>The last delivered slot of each log.</summary>
    public VectorClock Clock { get; private set; }

    /// <summary>A positive number that grows whenever a log advances.</summary>
    public long Version { get; private set; } = StoredVersion;

    /// <summary>Records the last delivered slot of a log, which a closure can lower.</summary>
    public void Update(LogState state)
    {
        var log = state.Log;
        var delivered = state.Delivered;
        var before = Clock.Get(log);
        if (delivered != before)
        {
            Clock = Clock.With(log, delivered);
        }

        if (delivered < before)
        {
            Invariant.Holds(
                state.ClosedAt is not null || _topic.Next.Revised.Contains(log),
                $"the clock of {log} moved back without a closure");
            Implied.Withdraw(log);
        }

        if (delivered <= before)
        {
            return;
        }

        if (_places.TryGetValue(log, out var place))
        {
            _newestFirst.Remove(place);
        }
        else
        {
            _places[log] = place = new(default);
        }

        place.Value = (log, ++Version);
        _newestFirst.AddFirst(place);
    }

    /// <summary>Removes a log that a memory topic no longer remembers.</summary>
    public void Forget(LogId log)
    {
        Implied.Forget(log);
        Clock = Clock.With(log, 0);
        if (_places.Remove(log, out var place))
        {
            _newestFirst.Remove(place);
        }
    }

    /// <summary>Returns the version at which a log last advanced.</summary>
    public long VersionOf(LogId log) =>
        _places.GetValueOrDefault(log)?.Value.Version ?? StoredVersion;

    /// <summary>Returns the logs that advanced after a version, the most recent first.</summary>
    public IEnumerable<LogId> AdvancedSince(long version)
    {
        var recent =
            _newestFirst.TakeWhile(place => place.Version > version).Select(place => place.Log);
        return version < StoredVersion
            ? recent.Concat(_stored.Where(log => !_places.ContainsKey(log) && Clock.Get(log) > 0))
            : recent;
    }
}
