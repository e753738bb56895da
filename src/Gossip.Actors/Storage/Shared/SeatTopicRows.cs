namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Records which topics of a shared store a seat has. An application has the topics of its seats.
/// </summary>
internal static class SeatTopicRows
{
    /// <summary>Each topic can need a lock, and the server has room for only some thousands.
    /// </summary>
    private const int MovesAtOnce = 64;

    /// <summary>
    /// Adds topics to a seat, and to the store. Returns those that the seat lacked, except those of
    /// which rows are still being deleted. Call it in a transaction.
    /// </summary>
    public static List<(TopicId Id, long Number)> Join(
        SqlSession session, SharedSeat seat, IEnumerable<TopicRef> topics)
    {
        ((ISharedSession)session).Lock(SharedLock.Members, 0);
        var wanted = topics.ToList();
        var rows = TopicRow.Read(session, seat, wanted);
        var choices = (
            from topic in wanted
            let all = rows[topic.Id]
            let scope = TopicRow.ScopeOf(seat, topic.Name)
            where !all.Any(row => row.IsBeingDeleted || (row.IsOwn && row.Fits(scope)))
            select (Topic: topic, Scope: scope, Row: TopicRow.Choose(all, scope, seat.Region)))
            .ToList();
        var created = Create(session, seat, choices.Where(c => c.Row is null).Select(c => c.Topic));

        // The instances in a topic's other rows must load it again, to learn who is apart.
        var changes =
            from choice in choices
            from row in rows[choice.Topic.Id]
            let scope = row == choice.Row && !row.Fits(choice.Scope) ? choice.Scope : row.Scope
            where scope != row.Scope || rows[choice.Topic.Id].Any(other => other != choice.Row)
            orderby row.Number
            select (row.Number, scope);
        foreach (var (number, scope) in changes)
        {
            ((ISharedSession)session).Lock(SharedLock.Append, number);
            session.Run(
                "UPDATE topics SET scope = ?2, changes = changes + 1, revision = ?3 "
                + "WHERE number = ?1",
                number, scope, TopicVersion.DrawRevision());
        }

        var joined =
            choices.ConvertAll(c => (c.Topic, Number: c.Row?.Number ?? created[c.Topic.Id]));
        foreach (var (list, values) in SqlRowLists.Of(joined.Select(each => new object?[]
        {
            seat.Id, each.Topic.Id.Hash.ToArray(), each.Topic.Name.Value, each.Number,
            seat.Application, seat.Did.Key.ToArray(),
        })))
        {
            session.Run(
                $"INSERT INTO seat_topics(seat, id, name, number, application, did) VALUES {list} "
                + "ON CONFLICT(seat, id) DO UPDATE SET number = excluded.number, "
                + "own_incarnation = NULL",
                values);
        }

        SeatSubscriptions.Plan(session, seat.Id, joined.Select(each => each.Number))
            .ForEach(change => change());
        return joined.ConvertAll(each => (each.Topic.Id, each.Number));
    }

    /// <summary>
    /// Prepares a seat that has just been taken. It leaves the topics that its application is
    /// leaving, and moves to other rows where its region or a scope has changed.
    /// </summary>
    public static void Enter(SqlSession session, SharedSeat seat)
    {
        while (ReadUnsettled(session, seat) is [_, ..] unsettled)
        {
            foreach (var some in unsettled.Chunk(MovesAtOnce))
            {
                session.Transact(() =>
                {
                    ((ISharedSession)session).LimitIdleTime();
                    var kept = Array.FindAll(some, each => !each.IsLeaving
                        || !SharedLeaving.FollowRequest(session, seat, seat.Id, each.Topic));
                    Join(session, seat, kept.Where(each => !each.IsLeaving).Select(e => e.Topic));
                });
            }

            // A move waits for these rows. Those of a topic that was left can take long.
            foreach (var (topic, _) in unsettled.Where(each => !each.IsLeaving))
            {
                while (SharedLeftovers.DeleteSome(session, topic.Id))
                {
                }
            }
        }
    }

    /// <summary>
    /// Lists the topics of the application that a seat lacks, or that another seat keeps as latest
    /// values. It adds the delayed messages of other applications, which may not be running.
    /// </summary>
    /// <param name="session">The connection.</param>
    /// <param name="seat">The seat.</param>
    /// <param name="latestMark">Begins the subscription with the options of latest values.</param>
    public static List<SeatTopic> ReadOthers(SqlSession session, SharedSeat seat, string latestMark)
    {
        const string Sql = $"""
            SELECT DISTINCT o.name, s.name FROM seat_topics o JOIN topics t ON t.number = o.number
            LEFT JOIN subscriptions s ON s.topic = o.number AND s.seat = o.seat AND s.name LIKE ?4
            WHERE t.network = ?1 AND o.seat <> ?2 AND o.is_leaving = 0
                AND (o.application = ?3 OR o.name LIKE '{CompanionTopics.SchedulePrefix}%')
                AND (s.name IS NOT NULL OR NOT EXISTS(
                    SELECT 1 FROM seat_topics own WHERE own.seat = ?2 AND own.id = o.id))
            """;
        return
        [
            .. from row in session.Rows(
                Sql, seat.Network, seat.Id, seat.Application, latestMark + "%")
               let name = new TopicName(row.GetText(0))
               where name is { IsPublic: true, IsInMemory: false }
               select new SeatTopic(
                   name, row.IsDBNull(1) ? null : row.GetText(1)[latestMark.Length..]),
        ];
    }

    /// <summary>Lists the seats that have a topic, and the row in which each keeps it.</summary>
    public static List<(Did Seat, long Number)> ReadSeats(SqlSession session, TopicId topic) =>
    [
        .. session
            .Rows(
                "SELECT j.did, j.number FROM topics t JOIN seat_topics j ON j.number = t.number "
                + "WHERE t.network = ?1 AND t.id = ?2",
                ((ISharedSession)session).Seat.Network, topic.Hash.ToArray())
            .Select(row => (Did.FromKey(SqlRowMapper.Bytes(row, 0)), row.GetInt64(1))),
    ];

    private static List<(TopicRef Topic, bool IsLeaving)> ReadUnsettled(
        SqlSession session, SharedSeat seat) =>
    [
        .. from row in session.Rows(
               "SELECT j.id, j.name, j.is_leaving, t.scope FROM seat_topics j "
               + "JOIN topics t ON t.number = j.number WHERE j.seat = ?1",
               seat.Id)
           let topic = new TopicRef(new(SqlRowMapper.Id(row, 0).Hash), new(row.GetText(1)))
           let isLeaving = row.GetInt64(2) != 0
           where isLeaving || !TopicRow.Fits(row.GetText(3), TopicRow.ScopeOf(seat, topic.Name))
           select (topic, isLeaving),
    ];

    private static Dictionary<TopicId, long> Create(
        SqlSession session, SharedSeat seat, IEnumerable<TopicRef> topics)
    {
        Dictionary<TopicId, long> created = [];
        foreach (var (list, values) in SqlRowLists.Of(topics.Select(topic => new object?[]
        {
            seat.Network, TopicRow.ScopeOf(seat, topic.Name), seat.Region, topic.Id.Hash.ToArray(),
            topic.Name.Value, RandomSource.NextBytes(8), TopicVersion.DrawRevision(),
        })))
        {
            foreach (var row in session.Rows(
                "INSERT INTO topics(network, scope, region, id, name, history, revision) "
                + $"VALUES {list} RETURNING id, number",
                values))
            {
                created[new(SqlRowMapper.Id(row, 0).Hash)] = row.GetInt64(1);
            }
        }

        if (created.Count > 0 && SharedRun.ReadGap(session) is > 0 and var high)
        {
            SqlPositionGaps.AddToNewTopics(session, [.. created.Values], high);
        }

        return created;
    }
}
