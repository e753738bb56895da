using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>Finds places in a topic's order of delivery without reading the entries.</summary>
internal interface IOrderIndex
{
    /// <summary>Returns the index of a topic's store, or a substitute that scans it.</summary>
    static IOrderIndex Of(IEntryStore store, TopicId topic) =>
        StoreFeatures.Of(RoutedStore.PartOf(store, topic)).Database?.Order
        ?? new ScannedOrder(store);

    /// <summary>
    /// Returns the slots that are delivered after a position: each late entry, and for each log
    /// everything from its first entry that is not late.
    /// </summary>
    Task<ImmutableArray<(LogId Log, SeqRange Slots)>> SlotsAfterAsync(
        TopicId topic, long position, CancellationToken stop);

    /// <summary>
    /// Returns the first entry of each log that its author wrote at a time or later, in Unix
    /// milliseconds. The times in a log may go back.
    /// </summary>
    Task<ImmutableArray<Dot>> FirstSinceAsync(TopicId topic, long time, CancellationToken stop);

    /// <summary>Returns up to so many entries before a position, the newest first.</summary>
    Task<ImmutableArray<EntryOutline>> BeforeAsync(
        TopicId topic, long position, int max, CancellationToken stop);

    /// <summary>
    /// Counts the messages of each entry in the first page of some positions. The page may reach
    /// beyond them.
    /// </summary>
    Task<ImmutableArray<EntryCount>> CountPageAsync(
        TopicId topic, SeqRange positions, CancellationToken stop);

    /// <summary>Counts the messages of each entry in the first page of a log's slots.</summary>
    Task<ImmutableArray<EntryCount>> CountPageAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop);
}

/// <summary>The position or slot of an entry, the number of its messages, and its time.</summary>
internal readonly record struct EntryCount(long Number, int Messages, long Time);

/// <summary>The position of an entry, the number of its messages, and its size in bytes.</summary>
internal readonly record struct EntryOutline(long Position, int Messages, int Size);
