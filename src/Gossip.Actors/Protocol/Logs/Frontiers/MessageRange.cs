namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// The messages of a log from one place up to, but not including, another.
/// </summary>
/// <param name="Log">The log.</param>
/// <param name="From">The first place in the range.</param>
/// <param name="To">The first place after the range.</param>
/// <param name="Buckets">
/// One bit for each bucket of a consumer group. Only messages in these buckets belong to the range.
/// </param>
internal readonly record struct MessageRange(
    LogKey Log, MessageSlot From, MessageSlot To, ulong Buckets = MessageRange.AllBuckets)
{
    public const ulong AllBuckets = ulong.MaxValue;

    /// <summary>The slots of the entries that the range touches.</summary>
    public SeqRange Entries => new(From.Seq, To.Index == 0 ? To.Seq - 1 : To.Seq);

    /// <summary>All messages of the entries in these slots.</summary>
    public static MessageRange Of(LogKey log, SeqRange entries) =>
        new(log, new(entries.First, 0), new(entries.Last + 1, 0));

    /// <summary>One message of an entry with so many messages.</summary>
    public static MessageRange Of(LogKey log, MessageSlot message, int count) =>
        new(log, message, message.Next(count));
}
