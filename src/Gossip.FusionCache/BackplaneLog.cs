using Microsoft.Extensions.Logging;

namespace Gossip.FusionCache;

/// <summary>The log messages of the backplane.</summary>
internal static partial class BackplaneLog
{
    public const string Category = "Gossip.FusionCache";

    [LoggerMessage(EventId = 1300,
        Message = "The cache '{cache}' has dropped its {count} local entries, because {reason}.")]
    public static partial void EntriesDropped(
        this ILogger logger, LogLevel level, string cache, int count, string reason);

    [LoggerMessage(1301, LogLevel.Warning,
        "The cache '{cache}' could not send {count} changes, so the other instances will drop "
        + "their local entries.")]
    public static partial void NotSent(
        this ILogger logger, Exception error, string cache, int count);

    [LoggerMessage(1302, LogLevel.Warning,
        "The cache '{cache}' could not send {count} changes, because {limit} were already waiting "
        + "for the node. The other instances will drop their local entries.")]
    public static partial void QueueOverflowed(
        this ILogger logger, string cache, long count, int limit);

    [LoggerMessage(1303, LogLevel.Warning,
        "The node has peers, but the cache '{cache}' has not heard from another instance. If "
        + "others are running, their caches are not kept current. Make their nodes cluster "
        + "members, for example by giving them the same member-secret-file.")]
    public static partial void NoOtherInstance(this ILogger logger, string cache);

    [LoggerMessage(1304, LogLevel.Warning,
        "The cache '{cache}' has entries whose timestamps are {lead} ahead of this machine's "
        + "clock. For that long, it cannot cache what a tag removal or a clearing has covered. "
        + "Run a time service on all machines.")]
    public static partial void ClockAhead(this ILogger logger, string cache, TimeSpan lead);

    [LoggerMessage(1305, LogLevel.Error,
        "The cache '{cache}' is not connected to the other instances, because the node has not "
        + "started.")]
    public static partial void NotStarted(this ILogger logger, Exception error, string cache);

    [LoggerMessage(1306, LogLevel.Warning,
        "The application is stopping without having reached a cluster member. If other instances "
        + "are running, they may lack the last changes of the cache '{cache}'.")]
    public static partial void NotPassedOn(this ILogger logger, string cache);
}
