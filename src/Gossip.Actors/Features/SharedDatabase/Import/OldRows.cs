namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Copies what an old seat has for a topic besides its entries. Its private rows keep its id, so
/// that the other seats find them as those of any seat. Call each method in a transaction.
/// </summary>
/// <param name="session">The connection.</param>
/// <param name="old">The topic in the old seat.</param>
/// <param name="topic">The number of the topic in the shared store.</param>
internal sealed class OldRows(SqlSession session, OldTopic old, long topic)
{
    /// <summary>The server's time in Unix milliseconds.</summary>
    public const string Now = "(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

    public const string ErasureColumns =
        $"{SqlRowMapper.LogColumns}, seq, id, erased_by, signature";

    /// <summary>The marks that describe entries, and have no position.</summary>
    private static readonly string[] SharedPrefixes =
    [
        TopicMarks.EntityHold, TopicMarks.SearchedEntities, TopicMarks.Withdrawn,
        TopicMarks.LatestSnapshot,
    ];

    private long Seat => old.Seat.Id;

    /// <summary>Returns a statement for the rows <c>m</c> of the shared logs <c>n</c>.</summary>
    public static string CopyMessageIds(string from, string position) =>
        "INSERT INTO message_ids(log, seq, item, hash, content, id, position, time) "
        + $"SELECT n.number, m.seq, m.item, m.hash, m.content, m.id, {position}, m.time "
        + $"FROM {from} ON CONFLICT DO NOTHING";

    /// <summary>Copies what retention must know before any instance has the topic.</summary>
    public void CopyMarks()
    {
        var rows = ReadSubscriptions();
        var history = (string)session.Scalar(
            $"SELECT upper(encode(history, 'hex')) FROM {old.Prefix}topics "
            + $"WHERE number = {old.Number}")!;
        foreach (var mark in rows.Where(IsShared).Append(new(TopicMarks.Origin + history, 0)))
        {
            session.Run(
                "INSERT INTO topic_marks AS m(topic, name, position) VALUES(?1, ?2, ?3) "
                + "ON CONFLICT(topic, name) DO UPDATE SET position = excluded.position "
                + "WHERE m.position < excluded.position",
                topic, mark.Name, mark.Position);
        }

        rows.FindAll(IsOfLatestValues).ForEach(Write);
    }

    /// <summary>Copies what all applications use. Call it after the entries were merged.</summary>
    public void CopyShared()
    {
        session.Run(
            "INSERT INTO consumer_groups AS g(seat, topic, name, state) "
            + $"SELECT {Seat}, {topic}, name, state FROM {old.Prefix}consumer_groups "
            + $"WHERE topic = {old.Number} ON CONFLICT(topic, seat, name) "
            + "DO UPDATE SET state = excluded.state WHERE g.state <> excluded.state");

        // The id of a deleted message still hides its copies.
        session.Run(CopyMessageIds(
            $"{old.JoinLogs(topic)} JOIN {old.Prefix}message_ids m ON m.log = o.number "
            + "AND m.seq < o.floor_max "
            + "AND (SELECT 1 FROM entries c WHERE c.log = n.number AND c.seq = m.seq) IS NULL",
            position: "0"));

        // These statements wait for an entry that no seat has.
        session.Run(
            $"INSERT INTO erasures(topic, {ErasureColumns}) SELECT {topic}, {ErasureColumns} "
            + $"FROM {old.Prefix}erasures o WHERE topic = {old.Number} AND (SELECT 1 FROM logs n "
            + "JOIN tombstones t ON t.log = n.number AND t.seq = o.seq "
            + $"WHERE n.topic = {topic} AND {OldTopic.IsSameLog}) IS NULL ON CONFLICT DO NOTHING");
    }

    /// <summary>Replaces the seat's subscriptions and actors with what its own tables have now.
    /// </summary>
    /// <param name="isFinal">Whether the seat is vacant, and all its entries are imported.</param>
    public void CopyReaders(bool isFinal)
    {
        // Other seats write the marks of resets, and move the side effects that they take over.
        session.Run(
            $"DELETE FROM subscriptions WHERE topic = {topic} AND seat = {Seat} "
            + "AND NOT starts_with(name, ?1) AND NOT starts_with(name, ?2)",
            TopicMarks.Reset, TopicMarks.Effects);
        var order = new OldOrder(session, old, topic);
        foreach (var row in ReadSubscriptions().Where(row => !IsShared(row)))
        {
            if (IsOfLatestValues(row) || Begins(row, TopicMarks.Passed))
            {
                Write(row);
            }
            else if (Begins(row, TopicMarks.Replay))
            {
                Write(row with { Position = order.Convert(row.Position).Position });
            }
            else if (!TopicMarks.IsHidden(row.Name) && !Begins(row, TopicMarks.Effects))
            {
                CopySubscription(row, order);
            }
            else if (Begins(row, TopicMarks.Effects) && isFinal)
            {
                Write(new(row.Name, order.ConvertForOwnEntries(row.Position)));
            }
        }

        new OldActors(session, old, order).Copy();
        session.Run(
            $"INSERT INTO meta AS m(seat, key, value) SELECT {Seat}, key, value "
            + $"FROM {old.Prefix}meta WHERE starts_with(key, ?1) "
            + "AND strpos(substr(key, length(?1) + 1), '/') = 0 ON CONFLICT(seat, key) "
            + "DO UPDATE SET value = excluded.value WHERE m.value <> excluded.value",
            $"actor:{old.Ref.Name}/");
    }

    /// <summary>
    /// Gives a new seat what only the next instance in the old one would have got: the publish
    /// keys, and the events that its actors have stored. Call it after <see cref="CopyReaders"/>.
    /// </summary>
    public void Bequeath(long heir)
    {
        foreach (var table in (string[])["keys", "recovered_keys"])
        {
            // The position is looked up when it is 0.
            session.Run(
                $"INSERT INTO {table}(seat, topic, key, log, seq, first, count, id, position, "
                + $"content, time) SELECT {heir}, {topic}, k.key, n.number, k.seq, k.first, "
                + $"k.count, k.id, 0, k.content, k.time FROM {old.Prefix}{table} k "
                + $"JOIN {old.Prefix}logs o ON o.number = k.log "
                + $"JOIN logs n ON n.topic = {topic} AND {OldTopic.IsSameLog} "
                + $"WHERE k.topic = {old.Number} ON CONFLICT DO NOTHING");
        }

        var history = $"(SELECT upper(encode(history, 'hex')) FROM topics WHERE number = {topic})";
        var actors = session
            .Rows(
                $"SELECT DISTINCT actor FROM actor_events WHERE seat = {Seat} "
                + $"AND {OldActors.AreIn("?1", history)}",
                old.Ref.Name.Value)
            .Select(row => row.GetString(0)).ToArray();
        foreach (var table in SqlActorRows.Tables)
        {
            session.Run($"DELETE FROM {table} WHERE seat = {heir} AND actor = ANY(?1)", [actors]);
            session.Run(
                $"INSERT INTO {table}(seat, actor, seq, bytes, created) SELECT {heir}, actor, seq, "
                + $"bytes, created FROM {table} WHERE seat = {Seat} AND actor = ANY(?1)",
                [actors]);
        }
    }

    private static bool Begins(ConsumerOffset row, string kind) => TopicMarks.Is(row.Name, kind);

    private static bool IsShared(ConsumerOffset row) =>
        Array.Exists(SharedPrefixes, prefix => Begins(row, prefix));

    private static bool IsOfLatestValues(ConsumerOffset row) =>
        row.Name == LatestHolds.Name || (Begins(row, TopicMarks.Latest) && !IsShared(row));

    private void CopySubscription(ConsumerOffset row, OldOrder order)
    {
        var place = order.Convert(row.Position);
        var (ahead, until, payloads) = (place.Ahead, place.Until, 0);
        if (row.Payloads > 0 && order.FindOld(row.Position + 1) is var (dot, _))
        {
            var begun = order.Map([row.Position, row.Position + 1])[row.Position + 1].Same;
            if (begun == place.Position + 1)
            {
                payloads = row.Payloads;
            }
            else
            {
                ahead = ahead.Add(
                    new(LogKey.Of(dot.Log), new(dot.Seq, 0), new(dot.Seq, row.Payloads)));
                until = Math.Max(until, begun > 0 ? begun : long.MaxValue);
            }
        }

        Write(new(row.Name, place.Position) { Payloads = payloads });
        new HandledSlots(ahead, until).ListMarks(row.Name).ToList().ForEach(Write);
    }

    private List<ConsumerOffset> ReadSubscriptions() =>
    [
        .. session
            .Rows(
                $"SELECT name, position, payloads FROM {old.Prefix}subscriptions "
                + $"WHERE topic = {old.Number} ORDER BY name")
            .Select(row =>
                new ConsumerOffset(row.GetText(0), row.GetInt64(1)) { Payloads = row.GetInt32(2) }),
    ];

    private void Write(ConsumerOffset row) => session.Run(
        "INSERT INTO subscriptions AS s(topic, seat, name, position, payloads) "
        + "VALUES(?1, ?2, ?3, ?4, ?5) ON CONFLICT(topic, seat, name) "
        + "DO UPDATE SET position = greatest(s.position, excluded.position)",
        topic, Seat, row.Name, row.Position, row.Payloads);
}
