using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Chooses the dependencies that the entries of one log name: the logs that advanced since its
/// previous entry. An entry has room for <see cref="ProtocolLimits.ClockComponentsMax"/> of them.
/// The most recent are preferred, because they contain the message that the entry most likely
/// answers, and the others are deferred to the next entries.
/// </summary>
internal sealed class DependencyChooser(TopicState topic, LogId own)
{
    private const int Room = ProtocolLimits.ClockComponentsMax;

    private LogId[] _deferred = [];
    private long _version;

    /// <summary>Whether the last clock had no room for some of its dependencies.</summary>
    public bool HasDeferred => _deferred.Length > 0;

    /// <summary>Returns the clock of the next entry, ordered by log.</summary>
    /// <param name="past">What the entry follows.</param>
    /// <param name="isWhole">Whether to fill the clock with what earlier entries named.</param>
    public ImmutableArray<CausalDependency> Next(CausalPast past, bool isWhole)
    {
        var owed = Nameable(past.AdvancedSince(_version).Concat(_deferred), past).ToArray();
        (_version, _deferred) = (past.Version, []);
        if (owed.Length > Room)
        {
            // The author's earlier logs order its own messages and trust attestations. They get
            // only half of the room, because some systems begin a new log at every start.
            owed = [.. owed.Where(log => log.Author.Equals(own.Author)).Take(Room / 2).Union(owed)];
            _deferred = owed[Room..];
        }

        var named = isWhole ? Nameable(owed.Concat(past.AdvancedSince(0)), past) : owed;
        return
        [
            .. named.Take(Room).Order().Select(log => new CausalDependency(
                log, past.Clock.Get(log), topic.Logs[log].DeliveredId.Hash.Prefix)),
        ];
    }

    /// <summary>Leaves the deferred dependencies out of the next entries too.</summary>
    public void DropDeferred() => _deferred = [];

    // A closure can remove all that was delivered of a log, or the id of its last delivered entry.
    private IEnumerable<LogId> Nameable(IEnumerable<LogId> logs, CausalPast past) => logs
        .Where(log =>
            log != own && past.Clock.Get(log) > 0 && topic.Logs[log].DeliveredId != EntryId.None)
        .Distinct();
}
