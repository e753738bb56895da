using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Tail;

/// <summary>
/// Decides whether a commit may go to the tail. It is acknowledged before the tables get it, so it
/// must be certain to fit them, and a <see cref="TailCommit"/> must express all of it. Every other
/// commit goes to the tables directly, where it is checked and refused as usual.
/// </summary>
internal sealed class TailAdmission(SqlSession session, SqlTopicCache topics, TailView view)
{
    /// <summary>Above this size, writing the entries twice costs more than the tail saves.
    /// </summary>
    public const int BytesMax = 16 * 1024;

    /// <summary>Returns the entries in the order of delivery; null if it is not admitted.</summary>
    public ImmutableArray<Entry>? Admit(TopicCommit commit)
    {
        if (!OnlyAppends(commit) || topics.Find(commit.Topic) is not { } topic)
        {
            return null;
        }

        var first = (view.PositionOf(commit.Topic) ?? topic.Position) + 1;
        var entries = ImmutableArray.CreateBuilder<Entry>(commit.Entries.Length);
        foreach (var placement in commit.Placements)
        {
            if (placement.IsLate || placement.Position != first + entries.Count
                || commit.Entries.FirstOrDefault(e => e.Dot == placement.Dot) is not { } entry
                || entry.SignedHeader.Topic != commit.Topic)
            {
                return null;
            }

            entries.Add(DeliveredCache.Detached(entry));
        }

        var ordered = entries.MoveToImmutable();
        return ExtendsLogs(commit, topic, ordered) && HasNewKeys(commit, topic, ordered, first)
            ? ordered
            : null;
    }

    /// <summary>
    /// Returns the hashes of the commit's message ids; null if one of them is used twice. So no
    /// message in the tail has a copy, and readers can look for copies in the tables alone.
    /// </summary>
    public UInt128[]? AdmitIds(TopicCommit commit)
    {
        if (IdentifiedMessage.In(commit) is not { Count: > 0 } messages)
        {
            return [];
        }

        UInt128[] hashes = [.. messages.Select(message => message.IdHash).Distinct()];
        return hashes.Length < messages.Count || view.MayHold(hashes)
            || SqlMessageIds.Find(session, hashes, _ => true).Any(found => found.Length > 0)
            ? null
            : hashes;
    }

    public static long SizeOf(TopicCommit commit)
    {
        var bytes = 0L;
        foreach (var entry in commit.Entries)
        {
            bytes += entry.Size;
        }

        foreach (var (key, _) in commit.Keys)
        {
            bytes += key.Value.Length + Hash.Bytes;
        }

        return bytes;
    }

    /// <summary>A new property of <see cref="TopicCommit"/> must be listed here.</summary>
    private static bool OnlyAppends(TopicCommit commit) =>
        commit.Placements.Length == commit.Entries.Length && commit is
        {
            RecoveredKeys: [], Policies: [], Erasures: [], ErasuresDropped: [], Tombstones: [],
            Erased: [], Restored: [], DeletedHeads: [], Unconfirmed: null, OwnIncarnation: null,
            PartlyErased: [], Ages: null, PositionGap: null, LastMissed: null,
        };

    /// <summary>Whether the entries follow the heads, and only the heads change.</summary>
    private bool ExtendsLogs(TopicCommit commit, SqlTopic topic, ImmutableArray<Entry> entries)
    {
        var extending = 0;
        foreach (var record in commit.Logs)
        {
            var log = record.Log;
            var expected = view.RecordOf(commit.Topic, log) ?? ReadOpenLog(topic, log);
            if (expected is null || commit.Logs.Count(other => other.Log == log) > 1)
            {
                return false;
            }

            foreach (var entry in entries.Where(e => e.Header.Log == log))
            {
                var (seq, id) = (entry.Header.Seq, entry.Id);
                if (seq != expected.Head + 1)
                {
                    return false;
                }

                expected = expected with
                {
                    Head = seq,
                    HeadId = id,
                    Delivered = seq,
                    DeliveredId = id,
                };
                extending++;
            }

            if (record != expected)
            {
                return false;
            }
        }

        return extending == entries.Length;
    }

    /// <summary>Returns null for a log that is new, is closed, or has entries above its head.
    /// </summary>
    private LogRecord? ReadOpenLog(SqlTopic topic, LogId id) =>
        topic.Logs.Find(id) is { ClosedAt: null } log
            ? session
                .Rows(
                    $"SELECT {SqlRowMapper.RecordColumns} FROM logs WHERE number = ?1 "
                    + "AND NOT EXISTS(SELECT 1 FROM entries WHERE log = ?1 AND seq > head)",
                    log.Number)
                .Select(row => SqlRowMapper.Record(row, 0))
                .SingleOrDefault()
            : null;

    /// <summary>Whether each key is unused, and names an entry of the commit.</summary>
    private bool HasNewKeys(
        TopicCommit commit, SqlTopic topic, ImmutableArray<Entry> entries, long first)
    {
        HashSet<PublishKey>? seen = null;
        foreach (var (key, publish) in commit.Keys)
        {
            var index = publish.Position - first;
            if (index < 0 || index >= entries.Length
                || (entries[(int)index].Id, entries[(int)index].Dot) != (publish.Entry, publish.Dot)
                || !(seen ??= []).Add(key) || view.MayHold(commit.Topic, key)
                || SqlPublishKeys.Exists(session, topic.Number, key))
            {
                return false;
            }
        }

        return true;
    }
}
