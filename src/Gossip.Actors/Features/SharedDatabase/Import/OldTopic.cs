using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>A durable topic in an old seat, which is a seat that has tables of its own.</summary>
/// <param name="Seat">The seat.</param>
/// <param name="Number">The number of the topic in that seat's tables.</param>
/// <param name="Ref">The topic.</param>
internal sealed record OldTopic(Seat Seat, long Number, TopicRef Ref)
{
    /// <summary>The version of the tables in the releases 0.5.0 and 0.6.0.</summary>
    public const int Format = 13;

    /// <summary>Begins the key of each <see cref="Note"/>.</summary>
    public const string NotePrefix = "import:";

    /// <summary>Says that the rows <c>o</c> and <c>n</c> of <c>logs</c> are the same log.</summary>
    public const string IsSameLog =
        "n.author = o.author AND n.incarnation = o.incarnation "
        + "AND n.admission_seq = o.admission_seq AND n.admission_id = o.admission_id";

    /// <summary>Begins the names of the seat's tables.</summary>
    public string Prefix => PrefixOf(Seat);

    /// <summary>
    /// The key in the seat's rows of the shared <c>meta</c>. It exists once the seat has the topic
    /// there. Its value is the stamp with which the vacant seat was imported completely.
    /// </summary>
    public string Note => NotePrefix + Convert.ToHexStringLower(Ref.Id.Hash.ToArray());

    public static string PrefixOf(Seat seat) => $"seat{seat.Id}_";

    /// <summary>Leaves out the topics that the seat or its application has left.</summary>
    public static List<OldTopic> List(SqlSession session, Seat seat) => seat.Format == 0 ? [] :
    [
        .. from row in session.Rows(
               $"SELECT t.number, t.id, t.name FROM {PrefixOf(seat)}topics t WHERE {IsKept(seat)}")
           let name = new TopicName(row.GetText(2))
           where name is { IsPublic: true, IsInMemory: false }
           select new OldTopic(seat, row.GetInt64(0), new(new(SqlRowMapper.Id(row, 1).Hash), name)),
    ];

    /// <summary>Returns a text that changes whenever anything runs in a seat or writes to it.
    /// </summary>
    public static string ReadStamp(SqlSession session, Seat seat)
    {
        var commit = seat.Format == 0
            ? "''"
            : $"(SELECT value FROM {PrefixOf(seat)}meta WHERE key = 'commit')";
        return (string?)session.Scalar(
            $"SELECT concat_ws('/', format, runs, extract(epoch FROM used_at), {commit}) "
            + $"FROM seats WHERE id = {seat.Id}") ?? "deleted";
    }

    /// <summary>A topic that is being left has only some of its rows.</summary>
    /// <exception cref="StoreException">It was left after it was listed.</exception>
    public void ThrowIfLeft(SqlSession session)
    {
        if (session.Scalar(
            $"SELECT 1 FROM {Prefix}topics t WHERE t.number = {Number} AND {IsKept(Seat)}") is null)
        {
            throw new StoreException(
                StoreFault.Io, $"Seat {Seat.Id} has left '{Ref.Name}' during its import.");
        }
    }

    /// <summary>Joins the seat's logs as <c>o</c> with those of a shared topic as <c>n</c>.
    /// </summary>
    public string JoinLogs(long topic) =>
        $"(SELECT * FROM {Prefix}logs WHERE topic = {Number}) o "
        + $"JOIN logs n ON n.topic = {topic} AND {IsSameLog}";

    public Dictionary<LogId, StoredLog> ReadLogs(SqlSession session) =>
        StoredLog.ReadAll(session, Prefix, Number);

    /// <summary>Reads the jumps of the seat's clock, which correct its times of arrival.</summary>
    /// <returns>A join that gives an entry <c>e</c> its corrected time as <c>arrived.time</c>.
    /// </returns>
    public string JoinArrival(SqlSession session, string stamped, string number = "e.number")
    {
        var (joins, time) = ("", stamped);
        foreach (var (index, row) in session
            .Rows($"SELECT last_entry, shift, low, high FROM {Prefix}clock_leaps ORDER BY number")
            .Index())
        {
            var (last, shift, low, high) =
                (row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3));
            var isMoved = FormattableString.Invariant(
                $"{number} <= {last} AND {time} BETWEEN ({low}) AND ({high})");
            var moved = FormattableString.Invariant($"{time} + ({shift})");

            // The offset keeps the server from repeating each expression in the next one.
            joins += $"CROSS JOIN LATERAL (SELECT CASE WHEN {isMoved} THEN {moved} "
                + $"ELSE {time} END AS time OFFSET 0) leap{index} ";
            time = $"leap{index}.time";
        }

        return $"{joins}CROSS JOIN LATERAL (SELECT {time} AS time) arrived";
    }

    private static string IsKept(Seat seat) =>
        $"NOT EXISTS(SELECT 1 FROM {PrefixOf(seat)}meta "
        + "WHERE key = 'left:' || encode(t.id, 'hex')) "
        + "AND NOT EXISTS(SELECT 1 FROM seats s JOIN left_topics l ON l.network = s.network "
        + $"AND l.application = s.application WHERE s.id = {seat.Id} AND l.name = t.name)";
}

/// <summary>A row of <c>logs</c>, in an old seat or in the shared store.</summary>
/// <param name="Number">The number of the row.</param>
/// <param name="Entries">How many entries it has that count.</param>
/// <param name="Record">Its state.</param>
internal sealed record StoredLog(long Number, long Entries, LogRecord Record)
{
    /// <summary>The slots that were deleted or given up.</summary>
    public IntervalSet Gone => IntervalSet.UpTo(Record.Floor - 1).Union(Record.Lost);

    /// <summary>The first slot that does not count.</summary>
    public long End => Record.ClosedAt ?? Dot.SeqMax + 1;

    public static Dictionary<LogId, StoredLog> ReadAll(
        SqlSession session, string prefix, long topic) => session
        .Rows(
            $"SELECT number, entries, {SqlRowMapper.RecordColumns} FROM {prefix}logs "
            + $"WHERE topic = {topic}")
        .Select(row => new StoredLog(row.GetInt64(0), row.GetInt64(1), SqlRowMapper.Record(row, 2)))
        .ToDictionary(log => log.Record.Log);
}
