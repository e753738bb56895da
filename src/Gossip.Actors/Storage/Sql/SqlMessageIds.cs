using System.Buffers.Binary;
using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads and writes the tables of <see cref="IMessageIdStore"/>.</summary>
internal static class SqlMessageIds
{
    /// <summary>Rows that one statement deletes, so that commits wait only briefly.</summary>
    private const int ExpiredMax = 10_000;

    /// <summary>Ids that one query tests. Its text is fixed, so that it is prepared once.</summary>
    private const int IdsPerQuery = 32;

    /// <summary>Rows that one statement inserts. The rest of an entry goes one by one.</summary>
    private const int RowsPerInsert = 10;

    private const string Columns =
        $"{SqlRowMapper.LogColumns}, m.seq, m.item, m.id, m.position, m.time, m.hash, m.content";

    private const string IsUndisputed = "(closed_at IS NULL OR m.seq < closed_at)";

    private static readonly string AnyOfIds = "SELECT 1 FROM message_ids WHERE hash IN "
        + $"({string.Join(", ", Enumerable.Range(1, IdsPerQuery).Select(i => $"?{i}"))}) LIMIT 1";

    /// <summary>The rows of one statement share the parameters that describe their entry.</summary>
    private static readonly string ManyRows = RowsOf(RowsPerInsert);
    private static readonly string OneRow = RowsOf(1);

    public static void Write(SqlSession session, TopicCommit commit, Func<LogId, long> numberOf)
    {
        var messages = IdentifiedMessage.In(commit);
        for (int first = 0, count; first < messages.Count; first += count)
        {
            // The messages of an entry are adjacent.
            var last = first + RowsPerInsert - 1;
            var dot = messages[first].Receipt.Dot;
            count = last < messages.Count && messages[last].Receipt.Dot == dot ? RowsPerInsert : 1;
            Insert(session, numberOf(dot.Log), messages, first, count);
        }
    }

    /// <summary>Whether the tables have none of these ids.</summary>
    public static bool AreNew(SqlSession session, UInt128[] hashes) =>
        !hashes.Chunk(IdsPerQuery).Any(some => HasAny(session, some));

    /// <summary>
    /// The hash of an id includes its topic. Nearly all ids are new, so one query first tests many.
    /// </summary>
    public static IdentifiedMessage[][] Find(
        SqlSession session, UInt128[] hashes, Func<IdentifiedMessage, bool> counts) =>
    [
        .. hashes.Chunk(IdsPerQuery).SelectMany(some => some.Length == 1 || HasAny(session, some)
            ? some.Select(hash => Find(session, hash, counts))
            : Enumerable.Repeat<IdentifiedMessage[]>([], some.Length)),
    ];

    public static ILookup<MessageSlot, IdentifiedMessage> FindCopies(
        SqlSession session, TopicId topic, LogId log, SeqRange slots,
        Func<long, IdentifiedMessage, bool> counts)
    {
        Dictionary<MessageSlot, int> found = [];

        // A cross join keeps SQLite from choosing another order of the tables.
        return session
            .Rows(
                $"SELECT {Columns}, own.seq, own.item, own.time "
                + "FROM message_ids own CROSS JOIN message_ids m CROSS JOIN logs "
                + $"WHERE own.log = (SELECT number FROM logs WHERE topic = {SqlQueries.TopicNumber}"
                + " AND author = ?2 AND incarnation = ?3 AND admission_seq = ?4 "
                + "AND admission_id = ?5) AND own.seq BETWEEN ?6 AND ?7 "
                + "AND m.hash = own.hash AND m.content = own.content "
                + "AND (m.log <> own.log OR m.seq <> own.seq OR m.item <> own.item) "
                + $"AND logs.number = m.log AND {SeatRows.InTopicAnd}{IsUndisputed}",
                [topic.Hash.ToArray(), .. SqlRowMapper.Key(log), slots.First, slots.Last])
            .Select(row => (
                Slot: new MessageSlot(row.GetInt64(11), row.GetInt32(12)),
                Time: row.GetInt64(13),
                Copy: MessageOf(row)))
            .Where(pair => counts(pair.Time, pair.Copy)
                && (found[pair.Slot] = found.GetValueOrDefault(pair.Slot) + 1)
                    <= IMessageIdStore.CopiesMax)
            .ToLookup(pair => pair.Slot, pair => pair.Copy);
    }

    /// <summary>Deletes some expired rows; returns whether more may be left.</summary>
    public static bool Expire(SqlSession session, long before) => ExpiredMax <= session.Change(
        "DELETE FROM message_ids WHERE (log, seq, item) IN (SELECT m.log, m.seq, m.item "
        + $"FROM logs CROSS JOIN message_ids m WHERE {SeatRows.InTopicAnd}m.log = logs.number "
        + $"AND m.seq < floor_max AND m.time < ?1 LIMIT {ExpiredMax})",
        before);

    public static KeyValuePair<Did, long>[] ReadMembers(SqlSession session) =>
    [
        .. from row in session.Rows(
               $"SELECT did, seen FROM cluster_members WHERE {SeatRows.And}true")
           let key = SqlRowMapper.Bytes(row, 0)
           where Did.TryFromKey(key, out _) // A damaged row must not keep the node from starting.
           select KeyValuePair.Create(Did.FromKey(key), row.GetInt64(1)),
    ];

    public static void WriteMembers(SqlSession session, KeyValuePair<Did, long>[] members) =>
        session.Transact(() => Array.ForEach(members, member => session.Run(
            $"INSERT INTO cluster_members({SeatRows.Column}did, seen) "
            + $"VALUES({SeatRows.Value}?1, ?2) "
            + $"ON CONFLICT({SeatRows.Column}did) DO UPDATE SET seen = excluded.seen",
            member.Key.Key.ToArray(), member.Value)));

    public static void DeleteMembers(SqlSession session, Did[] members) =>
        session.Transact(() => Array.ForEach(members, member => session.Run(
            $"DELETE FROM cluster_members WHERE {SeatRows.And}did = ?1", member.Key.ToArray())));

    public static HashSet<Did> ReadAuthors(SqlSession session) =>
    [
        .. session
            .Rows(
                $"SELECT {SqlRowMapper.LogColumns} FROM logs "
                + $"WHERE {SeatRows.InTopicAnd}"
                + "EXISTS (SELECT 1 FROM message_ids m WHERE m.log = logs.number)")
            .Select(row => SqlRowMapper.Log(row, 0).Author),
    ];

    private static string RowsOf(int count) =>
        "message_ids(log, seq, id, position, time, item, hash, content) VALUES " + string.Join(
            ", ",
            from row in Enumerable.Range(0, count)
            let item = 6 + (3 * row)
            select $"(?1, ?2, ?3, ?4, ?5, ?{item}, ?{item + 1}, ?{item + 2})");

    private static void Insert(
        SqlSession session, long log, IReadOnlyList<IdentifiedMessage> messages, int first,
        int count)
    {
        var (_, _, receipt, time) = messages[first];
        List<object?> values = new(5 + (3 * count))
        {
            log, receipt.Dot.Seq, receipt.Entry.Hash.ToArray(), receipt.Position, time,
        };
        for (var i = first; i < first + count; i++)
        {
            values.Add(messages[i].Receipt.Index);
            values.Add(BytesOf(messages[i].IdHash));
            values.Add(BytesOf(messages[i].Content));
        }

        session.InsertNew(count == 1 ? OneRow : ManyRows, [.. values]);
    }

    private static bool HasAny(SqlSession session, UInt128[] hashes)
    {
        var values = new object?[IdsPerQuery];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = i < hashes.Length ? BytesOf(hashes[i]) : values[0];
        }

        return session.Scalar(AnyOfIds, values) is not null;
    }

    private static IdentifiedMessage[] Find(
        SqlSession session, UInt128 hash, Func<IdentifiedMessage, bool> counts) =>
    [
        .. session
            .Rows(
                $"SELECT {Columns} FROM message_ids m JOIN logs ON logs.number = m.log "
                + $"WHERE {SeatRows.InTopicAnd}m.hash = ?1 AND {IsUndisputed}",
                BytesOf(hash))
            .Select(MessageOf).Where(counts).Take(IMessageIdStore.CopiesMax),
    ];

    private static IdentifiedMessage MessageOf(DbDataReader row) => new(
        BinaryPrimitives.ReadUInt128BigEndian(SqlRowMapper.Bytes(row, 9)),
        BinaryPrimitives.ReadUInt128BigEndian(SqlRowMapper.Bytes(row, 10)),
        new(
            SqlRowMapper.Id(row, 6), new(SqlRowMapper.Log(row, 0), row.GetInt64(4)),
            row.GetInt32(5), row.GetInt64(7)),
        row.GetInt64(8));

    public static byte[] BytesOf(UInt128 hash)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, hash);
        return bytes;
    }
}
