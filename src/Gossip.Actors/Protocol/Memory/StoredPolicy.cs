using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Selects what a memory topic with an owner keeps on disk, so that revocations outlast a restart
/// of all nodes: its policy logs, and the key rotations that pass invitations on.
/// </summary>
internal static class StoredPolicy
{
    /// <summary>Whether an entry is written to disk, and never expires.</summary>
    public static bool Includes(Entry entry, TopicState topic) =>
        !topic.Name.IsPublic && (entry.Header.IsPolicy || entry.Header.Statement is not null);

    /// <summary>Returns the part of a commit that goes to disk; null if there is none.</summary>
    public static TopicCommit? PartOf(TopicCommit commit, TopicState topic)
    {
        if (topic.Name.IsPublic)
        {
            return null;
        }

        var entries = commit.Entries.RemoveAll(entry => !Includes(entry, topic));
        ImmutableArray<LogRecord> logs =
            [.. commit.Logs.Select(log => RecordOf(log, entries, topic)).OfType<LogRecord>()];
        return logs.IsEmpty && commit is { Policies.IsEmpty: true, Unconfirmed: null }
            ? null
            : new()
            {
                Topic = commit.Topic,
                Number = commit.Number,
                Arrived = commit.Arrived,
                Entries = entries,
                Logs = logs,
                Policies = commit.Policies,
                Unconfirmed = commit.Unconfirmed,
            };
    }

    /// <summary>Of a log of messages, only a rotation is kept, as if the rest had expired.
    /// </summary>
    private static LogRecord? RecordOf(
        LogRecord log, ImmutableArray<Entry> stored, TopicState topic)
    {
        var entry = stored.FirstOrDefault(entry => entry.Header.Log == log.Log);
        if (topic.IsPolicyLog(log.Log) || entry is { Header.IsPolicy: true })
        {
            return log;
        }

        return entry is not { Header.Seq: var seq } ? null : new()
        {
            Log = log.Log,
            Floor = seq,
            FloorMax = seq,
            Head = seq,
            HeadId = entry.Id,
            Delivered = seq,
            DeliveredId = entry.Id,
            Closure = log.Closure,
            PolicyEnd = log.PolicyEnd,
        };
    }
}
