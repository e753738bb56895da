namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// An entry that is pushed early reaches peers while its own commit runs. If that commit is lost,
/// the next free slot of the log may be taken, so the log must never be continued. Before the first
/// early push, the topic therefore stores this mark in the place of its incarnation, and only a
/// clean shutdown stores the incarnation again.
/// </summary>
/// <remarks>
/// The mark is a number under which nothing was ever written. So every start begins a new log,
/// even one that does not recognize the mark. Recognizing it only prevents a false alarm.
/// </remarks>
internal static class EarlyPushMark
{
    /// <summary>Arbitrary, but part of the stored format.</summary>
    private const ulong Offset = 0x9E3779B97F4A7C15;

    public static ulong Of(ulong incarnation) => unchecked(incarnation + Offset);

    /// <summary>Whether a stored number is the mark of this log.</summary>
    public static bool IsOf(LogId log, ulong? stored) => stored == Of(log.Incarnation);

    /// <summary>
    /// Returns a record from which no log is continued. A number that tells of
    /// <see cref="InterruptedLogs"/> is kept, because it is never continued anyway.
    /// </summary>
    public static TopicRecord WithoutOpenLogs(TopicRecord record)
    {
        LastSlot[] heads = [.. record.Logs.Select(log => new LastSlot(log.Log, log.Head))];
        return new InterruptedLogs(heads, record.OwnIncarnation).DependsOnStoredNumber
            ? record
            : record with { OwnIncarnation = null };
    }
}
