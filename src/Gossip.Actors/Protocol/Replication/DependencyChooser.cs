using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Chooses the dependencies that the entries of one log name: the logs that advanced most recently,
/// and all that nothing else implies. An entry has room for
/// <see cref="ProtocolLimits.ClockComponentsMax"/> of them. Those without room remain tips, so the
/// next entries name them.
/// </summary>
internal sealed class DependencyChooser(TopicState topic, LogId own)
{
    private const int Room = ProtocolLimits.ClockComponentsMax;

    private long _version;

    /// <summary>Whether the last clock had no room for some of its dependencies.</summary>
    public bool HasDeferred { get; private set; }

    /// <summary>Returns the clock of the next entry, ordered by log.</summary>
    /// <param name="past">What the entry follows.</param>
    /// <param name="beginsSegment">Whether to repeat logs that earlier entries named.</param>
    public ImmutableArray<CausalDependency> Next(CausalPast past, bool beginsSegment)
    {
        var advanced = past.AdvancedSince(beginsSegment ? 0 : _version).Where(IsNameable);
        _version = past.Version;

        // Attestations are ordered by direct dependencies between the logs of their author.
        var attested = topic.Name == SystemTopic.Trust ? OwnAuthors(advanced) : [];

        // Policy entries are not delivered, so nothing waits for what they name.
        var tips = topic.IsPolicyLog(own) ? [] : past.Implied.Tips.Where(IsNameable);
        var required = attested.Union(tips).ToArray();
        HasDeferred = required.Length > Room;
        var preferred = HasDeferred ? ByPriority(required, past) : required;
        return
        [
            .. preferred.Union(Recent(advanced, beginsSegment)).Take(Room).Order()
                .Select(DependencyOn),
        ];
    }

    private CausalDependency DependencyOn(LogId log)
    {
        var state = topic.Logs[log];
        Invariant.Holds(
            log != own && state.DeliveredId != EntryId.None,
            $"a clock names {log}, which is its own log or has no delivered entry");
        return new(log, state.Delivered, state.DeliveredId.Hash.Prefix);
    }

    private LogId[] Recent(IEnumerable<LogId> advanced, bool beginsSegment)
    {
        var recent = advanced.Take(topic.Redundancy.AllLogsMax + 1).ToArray();
        return recent.Length <= topic.Redundancy.AllLogsMax ? recent
            : beginsSegment ? recent[..topic.Redundancy.AllLogsMax]
            : recent[..topic.Redundancy.RecentLogs];
    }

    /// <summary>
    /// Puts the author's earlier logs first, which order its own messages, and then the most
    /// recent, which contain the message that the entry most likely answers.
    /// </summary>
    private IEnumerable<LogId> ByPriority(LogId[] logs, CausalPast past)
    {
        var newestFirst = logs.OrderByDescending(log => (past.VersionOf(log), log)).ToArray();
        return OwnAuthors(newestFirst).Union(newestFirst);
    }

    /// <summary>The author's logs get only half of the room, because there can be many.</summary>
    private IEnumerable<LogId> OwnAuthors(IEnumerable<LogId> logs) =>
        logs.Where(log => log.Author.Equals(own.Author)).Take(Room / 2);

    // A closure can remove all that was delivered of a log, or the id of its last delivered entry.
    // Naming an entry that has expired in a memory topic would only make new peers search for it.
    private bool IsNameable(LogId log) =>
        log != own && topic.Logs[log] is { Delivered: > 0 } state
        && state.DeliveredId != EntryId.None
        && (state.Delivered >= state.Floor || !topic.Name.IsInMemory);
}
