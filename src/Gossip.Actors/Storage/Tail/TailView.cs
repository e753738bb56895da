using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Storage.Tail;

/// <summary>
/// A copy of the committed tail in memory. It answers the reads that come with every entry, and
/// tells which other reads can use the tables without a merge. Any thread may read it; only the
/// writer changes it. For a store without a tail it stays empty.
/// </summary>
internal sealed class TailView
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicId, Topic> _topics = [];
    private readonly List<TailCommit> _commits = [];
    private readonly HashSet<UInt128> _messageIds = [];
    private bool _isUnknown;

    /// <summary>The commits in their order, for the writer; null if only the table can tell.
    /// </summary>
    public IReadOnlyList<TailCommit>? Commits => _isUnknown ? null : _commits;

    public void Add(TailCommit commit, ImmutableArray<LogRecord> records, UInt128[] messageIds)
    {
        lock (_gate)
        {
            _commits.Add(commit);
            _messageIds.UnionWith(messageIds);
            var topic = CollectionsMarshal.GetValueRefOrAddDefault(_topics, commit.Topic, out _)
                ??= new(commit.Position);
            foreach (var entry in commit.Entries)
            {
                topic.Entries.Add(entry);
                (CollectionsMarshal.GetValueRefOrAddDefault(topic.Logs, entry.Header.Log, out _)
                    ??= new()).Entries.Add(entry);
            }

            foreach (var record in records)
            {
                topic.Logs.GetValueOrDefault(record.Log)?.Record = record;
            }

            foreach (var (key, publish) in commit.Keys)
            {
                topic.Keys.Add(key, publish);
            }
        }
    }

    /// <summary>Forgets all commits: they are merged, or else nobody knows which exist.</summary>
    public void Reset(bool isUnknown)
    {
        lock (_gate)
        {
            _topics.Clear();
            _commits.Clear();
            _messageIds.Clear();
            _isUnknown = isUnknown;
        }
    }

    /// <summary>Whether the tables may lack a commit of this topic, or of any if it is null.
    /// </summary>
    public bool MayHold(TopicId? topic)
    {
        lock (_gate)
        {
            return _isUnknown || (topic is { } id ? _topics.ContainsKey(id) : _commits.Count > 0);
        }
    }

    /// <summary>Whether the tables may lack an entry in these slots.</summary>
    public bool MayHold(TopicId topic, LogId log, SeqRange slots)
    {
        lock (_gate)
        {
            return _isUnknown || LogOf(topic, log)?.First <= slots.Last;
        }
    }

    /// <summary>Whether the tables may lack this key.</summary>
    public bool MayHold(TopicId topic, PublishKey key)
    {
        lock (_gate)
        {
            return _isUnknown || Find(topic, key) is not null;
        }
    }

    /// <summary>Whether the tables may lack a message with one of these hashes of ids.</summary>
    public bool MayHold(UInt128[] messageIds)
    {
        lock (_gate)
        {
            return _isUnknown || _messageIds.Overlaps(messageIds);
        }
    }

    /// <summary>Whether the tables may lack a commit that meets this condition.</summary>
    public bool MayHold(Predicate<TailCommit> condition)
    {
        lock (_gate)
        {
            return _isUnknown || _commits.Exists(condition);
        }
    }

    /// <summary>The last position of a topic; null if the tables have it.</summary>
    public long? PositionOf(TopicId topic)
    {
        lock (_gate)
        {
            return _topics.TryGetValue(topic, out var held)
                ? held.First + held.Entries.Count - 1
                : null;
        }
    }

    /// <summary>The current record of a log; null if the tables have it.</summary>
    public LogRecord? RecordOf(TopicId topic, LogId log)
    {
        lock (_gate)
        {
            return LogOf(topic, log)?.Record;
        }
    }

    public StoredPublish? Find(TopicId topic, PublishKey key)
    {
        lock (_gate)
        {
            return _topics.GetValueOrDefault(topic)?.Keys.GetValueOrDefault(key);
        }
    }

    /// <summary>Reads a page of a log; null if the slots begin in the tables.</summary>
    public ImmutableArray<Entry>? Read(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax)
    {
        lock (_gate)
        {
            if (LogOf(topic, log) is not { } held || slots.First < held.First)
            {
                return null;
            }

            return
            [
                .. held.Entries.Skip((int)Math.Min(slots.First - held.First, int.MaxValue))
                    .TakeWhile(entry => entry.Header.Seq <= slots.Last)
                    .Page(entry => entry.Size, entriesMax, bytesMax),
            ];
        }
    }

    /// <summary>Reads a page of a topic; null if the next position is in the tables.</summary>
    public ImmutableArray<DeliveredEntry>? ReadDelivered(
        TopicId topic, long after, int entriesMax, int bytesMax)
    {
        lock (_gate)
        {
            if (!_topics.TryGetValue(topic, out var held) || after < held.First - 1)
            {
                return null;
            }

            return
            [
                .. held.Entries.Skip((int)Math.Min(after - (held.First - 1), int.MaxValue))
                    .Page(entry => entry.Size, entriesMax, bytesMax)
                    .Select((entry, i) => new DeliveredEntry(after + 1 + i, entry)),
            ];
        }
    }

    private Log? LogOf(TopicId topic, LogId log) =>
        _topics.GetValueOrDefault(topic)?.Logs.GetValueOrDefault(log);

    /// <summary>Entries at consecutive positions, above all that the tables have.</summary>
    private sealed class Topic(long first)
    {
        public long First => first;

        public List<Entry> Entries { get; } = [];

        public Dictionary<LogId, Log> Logs { get; } = [];

        public Dictionary<PublishKey, StoredPublish> Keys { get; } = [];
    }

    /// <summary>Entries in consecutive slots, above all that the tables have.</summary>
    private sealed class Log
    {
        public long First => Entries[0].Header.Seq;

        public List<Entry> Entries { get; } = [];

        public LogRecord? Record { get; set; }
    }
}
