namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Copies each named subscription, with its marks, from the seat of the application that is
/// furthest in it.
/// </summary>
/// <remarks>
/// After a reset or a removal, the furthest seat is the wrong one. So those leave a mark with their
/// number and the highest position of that time. Until a seat with the latest mark has reached that
/// position again, only such seats are copied.
/// </remarks>
internal static class SeatSubscriptions
{
    private const long NoSeat = -1;
    private const string Select = "SELECT name, position, payloads, topic, seat FROM subscriptions";

    /// <summary>Returns the writes that bring some topics of the own seat up to date.</summary>
    public static List<Action> Plan(SqlSession session, long own, IEnumerable<long> topics)
    {
        // The import also joins topics for old seats, which may belong to another application.
        List<Action> changes = [];
        var isOwn = own == ((ISharedSession)session).Seat.Id;
        foreach (var copies in Read(session, isOwn ? topics : []))
        {
            var (topic, before) = (copies.Key.Topic, CopyOf(own, copies).Rows);
            var after = Choose(own, copies).Rows;
            changes.AddRange(before.ExceptBy(after.Select(row => row.Name), row => row.Name)
                .Select(row => (Action)(() => Delete(session, topic, own, row.Name))));
            changes.AddRange(after.Except(before)
                .Select(row => (Action)(() => Write(session, topic, own, row))));
        }

        return changes;
    }

    /// <summary>Whether the own seat would take a subscription or its reset from another seat.
    /// </summary>
    public static bool IsFurther(SqlSession session, long seat, long own) =>
        Group(session, $"{Select} WHERE seat IN (?1, ?2)", seat, own)
            .Any(copies => !IsHold(copies.Key.Name) && Choose(own, copies).Seat != own);

    /// <summary>Keeps later copies from undoing a reset. Call it before the reset.</summary>
    public static void NoteReset(SqlSession session, TopicId topic, string name) =>
        Apply(session, PlanReset(session, topic, name, isRemoval: false));

    /// <summary>Removes a subscription of the own seat, so that no copy brings it back.</summary>
    public static void Remove(SqlSession session, TopicId topic, string name) => Apply(
        session,
        [
            .. PlanReset(session, topic, name, isRemoval: true),
            () => SqlConsumers.Remove(session, [topic], name),
        ]);

    /// <summary>Reads the rows that the other seats of all applications have in a topic.</summary>
    public static List<(long Topic, long Seat, ConsumerOffset Place)> ReadOthers(
        SqlSession session, TopicId topic) =>
    [
        .. session
            .Rows(
                $"{Select} WHERE topic = {SqlQueries.TopicNumber} AND seat <> ?2",
                topic.Hash.ToArray(), ((ISharedSession)session).Seat.Id)
            .Select(row => (row.GetInt64(3), row.GetInt64(4), SharedMarks.Of(row))),
    ];

    /// <summary>
    /// Reads the positions of a topic's subscriptions in each seat, and those from which a new seat
    /// of each application would continue. The latter have no seat.
    /// </summary>
    /// <param name="session">The session.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="applications">The application of each seat that has the topic.</param>
    public static List<(string Application, long? Seat, ConsumerOffset Place)> ReadPlaces(
        SqlSession session, TopicId topic, Dictionary<long, string> applications) =>
    [
        .. from all in Group(
               session, $"{Select} WHERE topic = {SqlQueries.TopicNumber}", topic.Hash.ToArray())
           from copies in all.Where(copy => applications.ContainsKey(copy.Seat))
               .GroupBy(copy => applications[copy.Seat], StringComparer.Ordinal)
           from copy in copies.Append(Choose(NoSeat, copies) with { Seat = NoSeat })
           where copy.Place is not null
           select (copies.Key, copy.Seat == NoSeat ? (long?)null : copy.Seat, copy.Place!),
    ];

    /// <summary>Whether another seat has a topic, but no row of this name in it.</summary>
    public static bool IsMissingInAnother(SqlSession session, TopicId topic, string name) =>
        session.Scalar(
            $"SELECT 1 FROM seat_topics other WHERE other.number = {SqlQueries.TopicNumber} "
            + "AND other.seat <> ?2 AND NOT EXISTS(SELECT 1 FROM subscriptions s "
            + "WHERE s.topic = other.number AND s.seat = other.seat AND s.name = ?3) LIMIT 1",
            topic.Hash.ToArray(), ((ISharedSession)session).Seat.Id, name) is not null;

    public static void Write(SqlSession session, long topic, long seat, ConsumerOffset row) =>
        session.Run(
            "INSERT INTO subscriptions(topic, seat, name, position, payloads) "
            + "VALUES(?1, ?2, ?3, ?4, ?5) "
            + "ON CONFLICT(topic, seat, name) DO UPDATE SET position = ?4, payloads = ?5",
            topic, seat, row.Name, row.Position, row.Payloads);

    private static Copy Choose(long own, IEnumerable<Copy> copies)
    {
        var mine = CopyOf(own, copies);
        var ordered = copies.Prepend(mine)
            .OrderByDescending(copy => (copy.Place?.Position ?? -1, copy.Place?.Payloads ?? 0))
            .ThenByDescending(copy => copy.HandledAhead).ToList();
        var latest = ordered.MaxBy(copy => copy.Resets)!;

        // An instance that has continued beside the reset keeps the work that it has done since.
        return latest.Reset is not { } reset ? ordered[0]
            : latest.Place?.Position >= reset.Position ? ordered[0] with { Reset = reset }
            : mine.Place?.Position > reset.Position ? ordered[0] with { Reset = mine.Reset }
            : latest;
    }

    private static List<Action> PlanReset(
        SqlSession session, TopicId id, string name, bool isRemoval)
    {
        var own = ((ISharedSession)session).Seat.Id;
        if (TopicMarks.IsHidden(name)
            || session.Scalar($"SELECT {SqlQueries.TopicNumber}", id.Hash.ToArray())
                is not long topic)
        {
            return [];
        }

        var copies = Read(session, [topic]).Where(found => found.Key.Name == name)
            .SelectMany(found => found).OrderBy(copy => copy.Seat).ToList();
        var others = copies.Where(copy => copy.Seat != own && copy.Place is not null)
            .Select(copy => copy.Seat).ToList();
        var mark = $"{TopicMarks.Reset}{name}";
        if (others.Count == 0)
        {
            return isRemoval
                ? copies.ConvertAll(copy => (Action)(() => Delete(session, topic, copy.Seat, mark)))
                : [];
        }

        var reached =
            copies.Max(copy => copy.Place?.Position + Math.Sign(copy.Place?.Payloads ?? 0));
        var reset = new ConsumerOffset(mark, reached ?? 0)
        {
            Payloads = copies.Max(copy => copy.Resets) + 1,
        };

        // A seat that creates the subscription from now on does so after the reset.
        return
        [
            .. session.Rows(SeatConsumers.Siblings).Select(row => row.GetInt64(0))
                .Except(others).Order()
                .Select(seat => (Action)(() => Write(session, topic, seat, reset))),
        ];
    }

    private static void Apply(SqlSession session, List<Action> changes) => session.Transact(() =>
    {
        ((ISharedSession)session).LimitIdleTime();
        changes.ForEach(change => change());
    });

    private static void Delete(SqlSession session, long topic, long seat, string name) =>
        session.Run(
            "DELETE FROM subscriptions WHERE topic = ?1 AND seat = ?2 AND name = ?3",
            topic, seat, name);

    private static Copy CopyOf(long seat, IEnumerable<Copy> copies) =>
        copies.FirstOrDefault(copy => copy.Seat == seat) ?? new(seat, null, null, []);

    private static List<IGrouping<(long Topic, string Name), Copy>> Read(
        SqlSession session, IEnumerable<long> topics) =>
    [
        .. SqlRowLists.Of(topics.Select(topic => new object?[] { topic })).SelectMany(some => Group(
            session,
            $"{Select} WHERE topic IN ({some.List}) AND seat IN ({SeatConsumers.Siblings})",
            some.Values)),
    ];

    private static List<IGrouping<(long Topic, string Name), Copy>> Group(
        SqlSession session, string query, params object?[] values) =>
    [
        .. from row in session.Rows(query, values).Select(
               row => (Topic: row.GetInt64(3), Seat: row.GetInt64(4), Value: SharedMarks.Of(row)))
           let name = TopicMarks.FindSubscription(row.Value.Name)
           where name is not null
           group row.Value by (row.Topic, Name: name, row.Seat) into rows
           group Copy.Of(rows.Key.Seat, rows.Key.Name, [.. rows])
               by (rows.Key.Topic, rows.Key.Name),
    ];

    /// <summary>The hold of a topic actor's replay is copied by itself, and ends by its time.
    /// </summary>
    private static bool IsHold(string name) => TopicMarks.Is(name, TopicMarks.Replay);

    /// <summary>What one seat has of a subscription.</summary>
    private sealed record Copy(
        long Seat, ConsumerOffset? Place, ConsumerOffset? Reset, List<ConsumerOffset> Marks)
    {
        public int Resets => Reset?.Payloads ?? 0;

        /// <summary>
        /// Imported copies can wait before the same entry, although one has handled more after it.
        /// </summary>
        public long HandledAhead => Marks
            .Where(mark => TopicMarks.Is(mark.Name, TopicMarks.Handled)
                && !mark.Name.EndsWith("\tuntil", StringComparison.Ordinal))
            .Sum(mark => mark.Position);

        public List<ConsumerOffset> Rows =>
            [.. Marks.Append(Place).Append(Reset).OfType<ConsumerOffset>()];

        public static Copy Of(long seat, string name, List<ConsumerOffset> rows)
        {
            var place = rows.Find(row => row.Name == name);
            var reset = rows.Find(row => row.Name == TopicMarks.Reset + name);
            return new(seat, place, reset, rows.FindAll(row => row != place && row != reset));
        }
    }
}
