namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Cache of topics and logs, so that the writer need not query them each time. Only the writer's
/// thread uses it. After a rollback the affected topics are dropped and read again.
/// </summary>
internal sealed class SqlTopicCache(SqlSession session)
{
    private readonly Dictionary<TopicId, SqlTopic> _known = [];
    private readonly Dictionary<TopicId, long> _generations = [];

    /// <summary>
    /// The position gaps of the new topics that nothing has written to. Every write looks its topic
    /// up first, which removes it from here.
    /// </summary>
    private readonly Dictionary<TopicId, IntervalSet> _empty = [];

    public void Forget(TopicId topic) => _known.Remove(topic);

    public void ForgetAll() => _known.Clear();

    public void Advance(TopicId topic, object name, long generation)
    {
        if (!TryAdvance(topic, generation))
        {
            throw CommitValidator.Superseded(name, generation, _generations[topic]);
        }
    }

    /// <summary>Lets the first load of a topic that was just added do without queries.</summary>
    public void NoteEmpty(TopicId topic, IntervalSet gaps)
    {
        if (!_known.ContainsKey(topic))
        {
            _empty[topic] = gaps;
        }
    }

    /// <summary>As <see cref="Advance"/>, but returns false for a replaced generation.</summary>
    public bool TryAdvance(TopicId topic, long generation)
    {
        if (generation < _generations.GetValueOrDefault(topic, long.MinValue))
        {
            return false;
        }

        _generations[topic] = generation;
        return true;
    }

    public SqlTopic Get(TopicId topic, object name) =>
        Find(topic) ?? throw CommitValidator.TopicUnknown(name);

    public SqlTopic? Find(TopicId topic)
    {
        if (_known.TryGetValue(topic, out var known))
        {
            return known;
        }

        _empty.Remove(topic);
        known = session
            .Rows($"SELECT number, position FROM {SqlQueries.OfTopic}", topic.Hash.ToArray())
            .Select(row => new SqlTopic(session, row.GetInt64(0)) { Position = row.GetInt64(1) })
            .SingleOrDefault();
        if (known is null)
        {
            return null;
        }

        return _known[topic] = known;
    }

    public TopicRecord Load(TopicRef wanted, long generation)
    {
        var (id, name) = wanted;
        if (_empty.Remove(id, out var gaps))
        {
            Advance(id, name, generation);
            return new() { Topic = id, Name = name, PositionGaps = gaps };
        }

        var topic = Get(id, name);
        Advance(id, name, generation);
        var own = session.Scalar(
            $"SELECT own_incarnation FROM {SeatRows.Topics} WHERE {SeatRows.And}number = ?1",
            topic.Number);
        var (records, islands) = SqlLogRecords.Read(session, topic);
        return new()
        {
            Topic = id,
            Name = name,
            OwnIncarnation = own is long value ? unchecked((ulong)value) : null,
            Position = topic.Position,
            PositionGaps = SqlPositionGaps.Read(session, topic.Number),
            Unconfirmed = SqlUnconfirmedKeys.Read(session, topic.Number),
            Logs = records,
            Islands = islands,
            Policies =
            [
                .. session
                    .Rows(
                        $"SELECT {SqlRowMapper.HeaderColumns}, payloads, NULL "
                        + "FROM policies WHERE topic = ?1 ORDER BY number",
                        topic.Number)
                    .Select(row => SqlRowMapper.Entry(row, 0, files: null)),
            ],
            Erasures = [.. SqlErasures.Read(session, topic.Number)],
            ErasureTallies = ErasureTally.Of(SqlTombstones.ReadAll(session, topic), records),
        };
    }
}

/// <summary>One topic as the writer knows it.</summary>
internal sealed class SqlTopic(SqlSession session, long number)
{
    public long Number { get; } = number;

    /// <summary>The last position that was assigned.</summary>
    public long Position { get; set; }

    public SqlLogs Logs { get; } = new(session, number);
}

/// <summary>One log as the writer knows it.</summary>
internal sealed class SqlLog(long number)
{
    public long Number => number;

    public long? ClosedAt { get; set; }

    /// <summary>The first slot that the policy revokes; null or beyond every slot, if none.
    /// </summary>
    public long? PolicyEnd { get; set; }

    public LogStatistics Tally { get; set; }

    /// <summary>The highest floor so far; entries below it were removed.</summary>
    public long FloorMax { get; set; } = 1;

    public bool IsDisputed(long seq) => seq >= ClosedAt;
}
