using System.Collections.Concurrent;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Adds topics to the tables. The joins of new topics that wait for the writer at the same time
/// share one transaction and its statements.
/// </summary>
internal sealed class SqlJoins(
    SqlWriter writer, SqlSession session, SqlTopicCache topics, SqlCommit commit)
{
    private readonly ConcurrentDictionary<TopicId, Join> _waiting = new();

    /// <summary>Writes a topic and its first batch together, or neither.</summary>
    public async Task JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop)
    {
        var join = new Join(topic, first);
        if (first is null || IsOnlySubscription(first))
        {
            _waiting.TryAdd(topic.Id, join);
        }

        try
        {
            while (true)
            {
                join.MustWait = false;
                await writer.WriteAsync((_, _) => Write(join), stop).ConfigureAwait(false);
                if (!join.MustWait)
                {
                    return;
                }

                await SharedLeftovers.DeleteAsync(writer, topic.Id, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            _waiting.TryRemove(KeyValuePair.Create(topic.Id, join));
        }
    }

    private static bool IsOnlySubscription(TopicCommit first) =>
        first == new TopicCommit
        {
            Topic = first.Topic,
            Number = first.Number,
            NewSubscription = first.NewSubscription,
        };

    /// <summary>A join that was taken along in vain is written alone, in its own turn.</summary>
    private void Write(Join own)
    {
        if (own.IsWritten)
        {
            return;
        }

        var together = TakeWaiting();
        List<(Join Join, long Number)> added = [];
        IntervalSet? gaps = null;
        try
        {
            session.Transact(() =>
            {
                if (session is ISharedSession shared)
                {
                    // An earlier attempt may have cached a row that was rolled back.
                    shared.LimitIdleTime();
                    topics.Forget(own.Topic.Id);
                }

                (added, gaps) = Insert(together);
                AddSubscriptions(added);
                if (!added.Exists(row => row.Join == own))
                {
                    WriteAlone(own);
                }
            });
        }
        catch
        {
            topics.Forget(own.Topic.Id);
            throw;
        }

        foreach (var (join, _) in added)
        {
            join.IsWritten = true;
            if (gaps is not null)
            {
                topics.NoteEmpty(join.Topic.Id, gaps);
            }
        }
    }

    private List<Join> TakeWaiting() =>
        [.. _waiting.Where(_waiting.TryRemove).Select(w => w.Value)];

    /// <summary>Handles a first batch, a topic that exists or was left, and a name in use.
    /// </summary>
    private void WriteAlone(Join join)
    {
        var (topic, first) = (join.Topic, join.First);
        var used = SqlLeftTopics.PrepareJoin(session, topics, topic);
        Insert([join]);
        if (topics.Find(topic.Id) is not { } stored)
        {
            join.MustWait = session is ISharedSession ? true : throw CommitValidator.Named(topic);
            return;
        }

        SqlLeftTopics.SkipPositions(session, stored, used);
        if (first is not null)
        {
            commit.Apply(first);
        }

        if (first?.NewSubscription is { } name)
        {
            SqlConsumers.Write(session, stored, new(name, 0));
        }
    }

    /// <summary>
    /// Returns the topics whose id and name were new, and the gaps that they got. Those are null in
    /// a shared store, where a topic that is new to this node need not be empty.
    /// </summary>
    private (List<(Join Join, long Number)> Added, IntervalSet? Gaps) Insert(List<Join> joins)
    {
        var byId = joins.ToDictionary(join => join.Topic.Id);
        if (session is ISharedSession { Seat: var seat })
        {
            var joined = SeatTopicRows.Join(session, seat, joins.Select(join => join.Topic));
            return (joined.ConvertAll(topic => (byId[topic.Id], topic.Number)), null);
        }

        var rows = joins.Select(join => new object?[]
        {
            join.Topic.Id.Hash.ToArray(), join.Topic.Name.Value, RandomSource.NextBytes(8),
        });
        List<(Join Join, long Number)> added = [];
        foreach (var (list, values) in SqlRowLists.Of(rows))
        {
            var inserted = session.Rows(
                $"INSERT INTO topics(id, name, history) VALUES {list} ON CONFLICT DO NOTHING "
                + "RETURNING id, number",
                values);
            added.AddRange(inserted.Select(
                row => (byId[new(SqlRowMapper.Id(row, 0).Hash)], row.GetInt64(1))));
        }

        return (added, SqlPositionGaps.AddToNewTopics(session, added.ConvertAll(t => t.Number)));
    }

    private void AddSubscriptions(List<(Join Join, long Number)> added)
    {
        var rows =
            from topic in added
            let name = topic.Join.First?.NewSubscription
            where name is not null
            select new object?[] { topic.Number, name, 0L };
        foreach (var (list, values) in SqlRowLists.Of(rows))
        {
            session.Run(
                $"INSERT INTO subscriptions({SeatRows.Column}topic, name, position) "
                + $"SELECT {SeatRows.Value}* FROM (VALUES {list}) AS added",
                values);
        }
    }

    private sealed class Join(TopicRef topic, TopicCommit? first)
    {
        public TopicRef Topic => topic;

        public TopicCommit? First => first;

        /// <summary>Only the writer's thread uses it.</summary>
        public bool IsWritten { get; set; }

        /// <summary>Whether a shared store must first delete what was left of the topic.</summary>
        public bool MustWait { get; set; }
    }
}
