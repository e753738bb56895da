using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>The log messages about the import of old seats.</summary>
internal static partial class ImportLog
{
    [LoggerMessage(1670, LogLevel.Information,
        "This instance is importing {topics} topics from the seats of an earlier release, and has "
        + "{done} of them. It becomes ready after that. Another start continues the import.")]
    public static partial void ImportingTopics(this ILogger logger, int done, int topics);

    [LoggerMessage(EventId = 1671, Message =
        "This instance has imported {entries} entries of '{topic}' so far.")]
    public static partial void ImportingEntries(
        this ILogger logger, LogLevel level, TopicName topic, long entries);

    [LoggerMessage(1672, LogLevel.Information,
        "This instance has imported {entries} entries of '{topic}'.")]
    public static partial void EntriesImported(this ILogger logger, TopicName topic, long entries);

    [LoggerMessage(1673, LogLevel.Debug, "Seat {seat} has {step} in '{topic}'.")]
    public static partial void ImportStepEnded(
        this ILogger logger, long seat, string step, TopicName topic);

    [LoggerMessage(1674, LogLevel.Warning, "The import will be continued after an error. {reason}")]
    public static partial void ImportInterrupted(this ILogger logger, string reason);

    [LoggerMessage(1675, LogLevel.Information,
        "Seat {seat} is vacant, and all its contents are imported. Its tables will be dropped in a "
        + "day.")]
    public static partial void SeatImported(this ILogger logger, long seat);

    [LoggerMessage(1676, LogLevel.Information,
        "The tables of seat {seat} were dropped, a day after its import.")]
    public static partial void SeatTablesDropped(this ILogger logger, long seat);
}

/// <summary>Logs how many entries of a topic were imported, without flooding the log.</summary>
internal sealed class ImportProgress(NodeContext node, TopicName topic)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private TimeSpan _toldAt = node.Now.Elapsed;
    private long _entries;

    public void Add(int entries)
    {
        _entries += entries;
        var isDue = node.Now.Elapsed - _toldAt >= Interval;
        _toldAt = isDue ? node.Now.Elapsed : _toldAt;
        var level = isDue ? LogLevel.Information : LogLevel.Debug;
        node.Logger.ImportingEntries(level, topic, _entries);
    }

    public void End()
    {
        if (_entries > 0)
        {
            node.Logger.EntriesImported(topic, _entries);
        }
    }
}
