using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Reads what other nodes have written to a shared store, and remembers how far this node has
/// followed each topic. Only the writer's thread reads with it. Any thread can ask how far that is.
/// </summary>
internal sealed class FollowedTopics(SqlSession session, SqlTopicCache topics)
{
    /// <summary>A node that is further behind takes the rows of the logs instead of entries.
    /// </summary>
    private const int EntriesMax = 512;

    /// <summary>The same in bytes. It is a few of the largest entries.</summary>
    private const int BytesMax = 4 * 1024 * 1024;

    private static readonly string Counters =
        $"SELECT changes, revision, position, reshaped FROM topics WHERE {Row("?1")}";

    /// <summary>One statement sees one moment. It leaves out the positions from ?3 to ?4.</summary>
    private static readonly string News = $"""
        SELECT t.*, e.* FROM ({Counters}) t LEFT JOIN (
            SELECT * FROM (
                SELECT *, sum(size) OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS total
                FROM (SELECT position, {SqlRowMapper.EntryColumns}, size FROM entries
                    WHERE topic = ?1 AND position > ?2 AND position NOT BETWEEN ?3 AND ?4
                    ORDER BY position LIMIT {EntriesMax}) counted) summed
            WHERE total <= {BytesMax}) e ON true
        """;

    /// <summary>A restore can bring back a count of changes, but not with the same revision.
    /// </summary>
    private static readonly string Versions =
        $"SELECT j.id, (SELECT changes + revision FROM topics WHERE {Row("j.number")}), "
        + $"{SharedDecisions.Mark} FROM {SeatRows.Topics} j WHERE {SeatRows.And}true";

    private readonly ConcurrentDictionary<TopicId, TopicVersion> _followed = new();
    private readonly ConcurrentDictionary<Did, bool> _seats = new();

    public TopicVersion this[TopicId topic] =>
        _followed.GetValueOrDefault(topic) ?? throw CommitValidator.TopicUnknown(topic);

    public IEnumerable<TopicVersion> All => _followed.Select(topic => topic.Value);

    /// <summary>The <see cref="SharedDecisions.Mark"/> at the last search for changes.</summary>
    public string? LastDecision { get; private set; }

    /// <summary>Reads the counters of a topic as they are now.</summary>
    public static TopicVersion ReadVersion(SqlSession session, long topic) => session
        .Rows(Counters, topic)
        .Select(row => new TopicVersion(topic, row.GetInt64(0), row.GetInt64(1), row.GetInt64(2)))
        .Single();

    /// <summary>
    /// The last position that readers may see. It is 0 until the topic is loaded.
    /// </summary>
    public long PositionOf(TopicId topic) => _followed.GetValueOrDefault(topic)?.Position ?? 0;

    /// <summary>Lists the loaded topics that have changed since they were followed.</summary>
    public List<TopicId> FindChanged(SqlSession reader)
    {
        List<TopicId> changed = [];
        foreach (var row in reader.Rows(Versions))
        {
            var topic = new TopicId(SqlRowMapper.Id(row, 0).Hash);
            LastDecision = row.IsDBNull(2) ? null : row.GetText(2);
            if (_followed.GetValueOrDefault(topic) is { } known
                && known.Changes + known.Revision != row.GetInt64(1))
            {
                changed.Add(topic);
            }
        }

        return changed;
    }

    /// <inheritdoc cref="SharedStore.IsApart"/>
    public bool IsApart(TopicId topic, Did seat) =>
        _followed.GetValueOrDefault(topic)?.Apart?.Contains(seat) == true;

    /// <inheritdoc cref="SharedStore.IsSeat"/>
    public bool IsSeat(Did author) => _seats.ContainsKey(author);

    public bool Has(TopicId topic) => _followed.ContainsKey(topic);

    public void Forget(TopicId topic) => _followed.TryRemove(topic, out _);

    /// <summary>Records a revision that this node has written, and so need not load.</summary>
    public void NoteRevision(TopicId topic, long revision) =>
        _followed[topic] = this[topic] with { Revision = revision };

    public TopicRecord Load(TopicRef topic, long generation)
    {
        var (record, version) = InSnapshot(() =>
        {
            topics.Forget(topic.Id);
            var loaded = topics.Load(topic, generation) with { IsShared = true };
            var number = topics.Get(topic.Id, topic.Name).Number;
            return _followed.GetValueOrDefault(topic.Id) is { } known
                ? (loaded with { ErasedByOthers = ReadErasures(known) }, Read(number))
                : (loaded, Read(number));
        });
        _followed[topic.Id] = version;
        return record;

        TopicVersion Read(long number) => ReadVersion(session, number) with
        {
            Apart = [.. ReadSeats(topic.Id).Where(s => s.Number != number).Select(s => s.Seat)],
        };
    }

    /// <summary>Returns what has changed in a topic, apart from this node's last append.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="appended">The result of that append, if it is newer than the last follow.
    /// </param>
    /// <param name="known">How many of the last entries that it placed need not be read.</param>
    public StoreNews Follow(TopicId topic, AppendResult? appended, long known)
    {
        var before = this[topic];
        var last = appended?.Position ?? 0;
        if (appended is not null
            && (appended.ChangesBefore, appended.Revision) == (before.Changes, before.Revision)
            && known == appended.Placed)
        {
            var after = before with { Changes = appended.Changes, Position = last };
            return Advance(topic, after, new());
        }

        var (now, isReshaped, entries) = ReadNews(before, new(last - known + 1, last));
        StoreNews news = new() { Entries = [.. entries.OrderBy(placed => placed.Position)] };
        if (now.Revision == before.Revision
            && (isReshaped || entries.Count + known != now.Position - before.Position))
        {
            (now, news) = InSnapshot(() =>
            {
                var version = ReadVersion(session, before.Number);
                var (logs, islands) =
                    SqlLogRecords.Read(session, topics.Get(topic, topic), before.Changes);
                return (version, news with { Logs = logs, Islands = islands });
            });
        }

        return now.Revision == before.Revision
            ? Advance(topic, now with { Apart = before.Apart }, news)
            : new() { MustReload = true };
    }

    private static string Row(string number) => HotRow.Find("number", number);

    private List<(Did Seat, long Number)> ReadSeats(TopicId topic)
    {
        var seats = SeatTopicRows.ReadSeats(session, topic);
        seats.ForEach(each => _seats[each.Seat] = true);
        return seats;
    }

    private StoreNews Advance(TopicId topic, TopicVersion version, StoreNews news)
    {
        // A new seat begins a log. Its message ids must count before any reader sees them.
        if (news.Logs.Any(each => !IsSeat(each.Log.Author)) || news.Entries.Any(
            each => each.Entry.Dot is (var log, 1) && !IsSeat(log.Author)))
        {
            ReadSeats(topic);
        }

        _followed[topic] = version;
        return news with { Position = version.Position };
    }

    private (TopicVersion Now, bool IsReshaped, List<(long Position, Entry Entry)> Entries)
        ReadNews(TopicVersion before, (long First, long Last) known)
    {
        var (now, isReshaped, entries) = (before, false, new List<(long, Entry)>());
        var rows = session.Rows(News, before.Number, before.Position, known.First, known.Last);
        foreach (var row in rows)
        {
            now = new(before.Number, row.GetInt64(0), row.GetInt64(1), row.GetInt64(2));
            isReshaped = row.GetInt64(3) > before.Changes;
            try
            {
                if (!row.IsDBNull(4))
                {
                    entries.Add((row.GetInt64(4), SqlRowMapper.Entry(row, 5, files: null)));
                }
            }
            catch (DamagedRowException)
            {
                // The rows of the logs take its place. Its readers report it, and have it repaired.
            }
        }

        return (now, isReshaped, entries);
    }

    private ImmutableArray<Erasure> ReadErasures(TopicVersion known) =>
    [
        .. session
            .Rows(
                $"SELECT {SqlRowMapper.LogColumns}, seq, id, form FROM logs JOIN tombstones t "
                + "ON t.log = logs.number WHERE topic = ?1 AND t.changed > ?2",
                known.Number, known.Changes)
            .Select(row => Erasure.Of(
                new(SqlRowMapper.Log(row, 0), row.GetInt64(4)), SqlRowMapper.Id(row, 5),
                SqlRowMapper.Bytes(row, 6)))
            .OfType<Erasure>(),
    ];

    private T InSnapshot<T>(Func<T> read)
    {
        session.Begin(writes: false);
        try
        {
            return read();
        }
        finally
        {
            session.Rollback();
        }
    }
}

/// <summary>The counters of a topic in a shared store, at one moment.</summary>
/// <param name="Number">The number of the topic's row.</param>
/// <param name="Changes">Rises with every commit that changes the topic.</param>
/// <param name="Revision">
/// A random number that is replaced whenever more happens than that entries are added or trimmed.
/// </param>
/// <param name="Position">The last position.</param>
internal sealed record TopicVersion(long Number, long Changes, long Revision, long Position)
{
    /// <summary>The seats that keep the topic in another row. A new one causes a revision.
    /// </summary>
    public HashSet<Did>? Apart { get; init; }

    /// <summary>Its sum with any count of changes fits into 63 bits.</summary>
    public static long DrawRevision() => (long)(RandomSource.NextNumber() >> 2);
}
