using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>The log messages of a node that stops with entries that its peers lack.</summary>
internal static partial class EvacuationLog
{
    private const string Remedy =
        "keep another member running that has these topics, or \"*\", in gossip.topics";

    [LoggerMessage(780, LogLevel.Information,
        "Waiting for connected members to fetch {entries} entries before this node stops.")]
    public static partial void HandingOver(this ILogger logger, long entries);

    [LoggerMessage(781, LogLevel.Error,
        "This node has no data directory, and stops with entries that no running peer has "
        + "confirmed: {topics}. They are lost, with the progress of their consumer groups, unless "
        + "a node that is offline has stored them. Set data-directory, or " + Remedy
        + ", and allow enough time in times.stop-timeout.")]
    public static partial void SoleCopiesLost(this ILogger logger, string topics);

    [LoggerMessage(782, LogLevel.Warning,
        "This node stops before its connected members have fetched all entries: {topics}. They "
        + "remain in its store and replicate when it returns, so do not delete its data. If the "
        + "members need more time, raise times.stop-timeout.")]
    public static partial void HandoverUnfinished(this ILogger logger, string topics);

    [LoggerMessage(EventId = 783, Message =
        "No connected peer has confirmed some entries: {topics}. They remain in this node's store, "
        + "so keep its data. To have a copy, " + Remedy + ". Peers without a lasting disk or with "
        + "shorter limits do not count.")]
    public static partial void SoleCopiesKept(this ILogger logger, LogLevel level, string topics);

    [LoggerMessage(785, LogLevel.Warning,
        "This node has an ephemeral disk, and stops with entries that no running peer has "
        + "confirmed: {topics}. They are lost with the disk, unless a node that is offline has "
        + "stored them. Use a disk that lasts, or " + Remedy + ", and allow enough time in "
        + "times.stop-timeout.")]
    public static partial void SoleCopiesOnEphemeralDisk(this ILogger logger, string topics);

    [LoggerMessage(786, LogLevel.Warning,
        "This node has no lasting disk, and no member stays to continue the unfinished work of "
        + "these consumer groups: {groups}. That work is lost with this node's data, unless a node "
        + "that is offline has stored it. Use a disk that lasts, or replace the nodes one at a "
        + "time.")]
    public static partial void GroupsUnfinished(this ILogger logger, string groups);
}
