using System.Collections.Immutable;
using System.Data.Common;
using System.Globalization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Reads the seats of a PostgreSQL database. All calls take turns on one connection.
/// </summary>
/// <remarks>
/// Seats of other releases are read as they are, so a migration must keep the columns that this
/// class and <see cref="SeatQueries"/> use.
/// </remarks>
internal sealed class PostgresSeatReader(SharedDatabase database, SeatUser user)
    : ISeatReader, IDisposable
{
    private static readonly string AllSeats =
        HotRow.FindAll($"{SeatSchema.Name}.seats", "true", "id", "network, format");

    private static readonly string LogsOfTopic = HotRow.FindAll(
        "logs", "topic = t.number", SqlRowMapper.LogColumns,
        "delivered, floor, lost, policy_end, closed_at");

    /// <summary>
    /// The first row has the readable seats. The next ones have the own seat's position in each
    /// topic, and the others have the leads. One statement sees one moment, and takes one trip.
    /// </summary>
    private static readonly string Head = $"""
        WITH asked AS (SELECT t.* FROM unnest(?1) AS wanted(topic_id) CROSS JOIN LATERAL
            (SELECT number, id, position FROM topics WHERE {HotRow.Find("id", "topic_id")}) t)
        SELECT 0::bigint, NULL::bytea, NULL::bigint, NULL::bigint, NULL::text, NULL::bigint,
            NULL::bytea, NULL::bigint, NULL::bigint, NULL::bytea,
            ARRAY(SELECT id::bigint FROM ({AllSeats}) s
                WHERE network = ?2 AND id <> ?3 AND format BETWEEN 1 AND ?4 ORDER BY id)
        UNION ALL
        SELECT 0, id, position, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL FROM asked
        """;

    private readonly SharedSession<ReadingSession> _turns = new(database, new(database));
    private (long[] Seats, string Sql)? _statement;

    public Task<SeatComparison> CompareAsync(
        Seat own, IReadOnlyList<long> seats, IReadOnlyCollection<TopicId> topics,
        CancellationToken stop) =>
        _turns.RunAsync(() => Compare(_turns.Session, own, seats, topics), stop);

    public Task<T> ReadAsync<T>(long seat, Func<SqlSession, T> read, CancellationToken stop) =>
        _turns.RunAsync(() => _turns.Session.Read(sql => Translate(sql, seat), read), stop);

    /// <summary>Makes a statement of the store concern one seat.</summary>
    public string Translate(string sql, long seat) => user.UsesOneStore
        ? SeatRows.Apply(sql, seat)
        : SeatDatabase.AddPrefix(sql, SeatSchema.PrefixOf(seat));

    public void Dispose() => _turns.Dispose();

    /// <summary>
    /// The mark of a topic that was left is that of <see cref="SqlLeftTopics"/>. With NOT EXISTS,
    /// the planner could read all of <c>meta</c>, which has a <see cref="HotRow"/> too.
    /// </summary>
    private static string DescribeLeads(Seat own, long seat)
    {
        var ownTables = $"{SeatSchema.Name}.{SeatSchema.PrefixOf(own.Id)}";
        var sql = string.Create(CultureInfo.InvariantCulture, $"""
            SELECT {seat}, t.id, l.delivered, l.floor, l.lost, proven.slot,
                l.author, l.incarnation, l.admission_seq, l.admission_id, NULL
            FROM asked CROSS JOIN LATERAL
                (SELECT number, id FROM topics WHERE {HotRow.Find("id", "asked.id")}) t
            CROSS JOIN LATERAL ({LogsOfTopic}) l
            CROSS JOIN LATERAL
                (SELECT CASE WHEN l.policy_end IS NULL THEN l.closed_at END) AS proven(slot)
            LEFT JOIN LATERAL (SELECT floor, delivered, closed_at FROM {ownTables}logs
                WHERE topic = asked.number AND author = l.author AND incarnation = l.incarnation
                AND admission_seq = l.admission_seq
                AND {HotRow.Find("admission_id", "l.admission_id")}) o ON true
            WHERE (l.delivered >= greatest(l.floor, o.floor, o.delivered + 1)
                OR proven.slot < coalesce(o.closed_at, {long.MaxValue}))
            AND (SELECT 1 FROM meta m WHERE m.key = '{SqlLeftTopics.Prefix}' || encode(t.id, 'hex'))
                IS NULL
            """);
        return SeatDatabase.AddPrefix(sql, SeatSchema.PrefixOf(seat));
    }

    private static TopicId TopicOf(DbDataReader row) => new(SqlRowMapper.Id(row, 1).Hash);

    private static SeatLead LeadOf(DbDataReader row) => new(
        row.GetInt64(0),
        TopicOf(row),
        SqlRowMapper.Log(row, 6),
        IntervalSet.UpTo(row.GetInt64(2)).Within(row.GetInt64(3), Dot.SeqMax)
            .Except(SqlRowMapper.Slots(row.GetString(4))),
        row.IsDBNull(5) ? null : row.GetInt64(5));

    private SeatComparison Compare(
        ReadingSession session, Seat own, IReadOnlyList<long> seats,
        IReadOnlyCollection<TopicId> topics)
    {
        ImmutableArray<long> readable = [];
        var leads = ImmutableArray.CreateBuilder<SeatLead>();
        var positions = ImmutableDictionary.CreateBuilder<TopicId, long>();
        var ids = topics.Select(topic => topic.Hash.ToArray()).ToArray();
        var sql = FindStatement(own, seats);
        foreach (var row in session.Rows(sql, ids, user.Network, own.Id, PostgresSchema.Version))
        {
            if (row.GetInt64(0) != 0)
            {
                leads.Add(LeadOf(row));
            }
            else if (row.IsDBNull(1))
            {
                readable = [.. row.GetFieldValue<long[]>(10)];
            }
            else
            {
                positions[TopicOf(row)] = row.GetInt64(2);
            }
        }

        return new(readable, leads.DrainToImmutable(), positions.ToImmutable());
    }

    private string FindStatement(Seat own, IReadOnlyList<long> seats)
    {
        if (_statement?.Seats.SequenceEqual(seats) != true)
        {
            var head = SeatDatabase.AddPrefix(Head, SeatSchema.PrefixOf(own.Id));
            var parts = seats.Select(seat => DescribeLeads(own, seat)).Prepend(head);
            _statement = ([.. seats], string.Join("\nUNION ALL\n", parts));
        }

        return _statement.Value.Sql;
    }

    private sealed class ReadingSession(SharedDatabase database) : PostgresSession(database)
    {
        /// <summary>
        /// A migration or a deletion locks a seat for long, and the other seats must not wait for
        /// that. Planning a comparison takes longer than running it, so its plan is kept.
        /// </summary>
        private const string Setup = """
            SET lock_timeout = '100ms';
            SELECT set_config(name, 'force_generic_plan', false) FROM pg_settings
                WHERE name = 'plan_cache_mode'
            """;

        private Func<string, string>? _translate;

        public T Read<T>(Func<string, string> translate, Func<SqlSession, T> read)
        {
            _translate = translate;
            Begin(writes: false);

            // Npgsql would take a read-only default of this session for the state of its host.
            Run("SET TRANSACTION READ ONLY");
            try
            {
                return read(this);
            }
            finally
            {
                Rollback();
                _translate = null;
            }
        }

        protected override string Translate(string sql) => _translate?.Invoke(sql) ?? sql;

        protected override void OnConnected(PostgresConnection connection) =>
            connection.Scalar(Setup);
    }
}
