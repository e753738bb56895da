namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Keeps the entries of a topic that neither its owner nor a successor has reported holding. That
/// includes the entries of other writers. If a site's second node deleted those of the first, the
/// hub would give them up as lost, and then report the rest of their log as held.
/// </summary>
internal sealed class UnsentEntries
{
    private readonly Dictionary<LogId, long> _reported = [];

    /// <inheritdoc cref="Signal.TopicCarried.Custodians"/>
    public ReadAccess Custodians { get; set; } = ReadAccess.Nobody;

    public void RecordReport(IEnumerable<Dot> heads)
    {
        foreach (var (log, head) in heads)
        {
            _reported[log] = Math.Max(head, _reported.GetValueOrDefault(log));
        }
    }

    /// <summary>Returns the first slot of a log that has to stay; null if none has to.</summary>
    public long? FirstOf(LogId log) =>
        Custodians.Allow(log.Author) ? null : _reported.GetValueOrDefault(log) + 1;
}
