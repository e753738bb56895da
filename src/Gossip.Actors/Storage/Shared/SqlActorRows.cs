using System.Data.Common;

namespace Gossip.Actors.Storage.Shared;

/// <summary>An event or a snapshot of a topic actor.</summary>
/// <param name="Seq">The number of the event, or of the last event before the snapshot.</param>
/// <param name="Bytes">What the actor's feed has serialized.</param>
/// <param name="Created">When it was written, in ticks.</param>
internal sealed record ActorRow(long Seq, byte[] Bytes, long Created);

/// <summary>Selects the rows of one actor. All bounds are inclusive.</summary>
internal sealed record ActorRange(string Actor, long FirstSeq, long LastSeq)
{
    public long FirstCreated { get; init; } = long.MinValue;

    public long LastCreated { get; init; } = long.MaxValue;
}

/// <summary>The statements for the events and snapshots of the topic actors in a seat.</summary>
internal static class SqlActorRows
{
    public const string Definition = """
        CREATE TABLE actor_events(
            actor text NOT NULL, seq bigint NOT NULL, bytes bytea NOT NULL,
            created bigint NOT NULL, PRIMARY KEY(actor, seq));
        CREATE TABLE actor_snapshots(
            actor text NOT NULL, seq bigint NOT NULL, bytes bytea NOT NULL,
            created bigint NOT NULL, PRIMARY KEY(actor, seq));
        """;

    public static readonly string[] Tables = ["actor_events", "actor_snapshots"];

    private const string Row =
        $"({SeatRows.Column}actor, seq, bytes, created) VALUES({SeatRows.Value}?1, ?2, ?3, ?4)";

    private const string InRange =
        $"{SeatRows.And}actor = ?1 AND seq BETWEEN ?2 AND ?3 AND created BETWEEN ?4 AND ?5";

    public static void AddEvent(SqlSession session, string actor, ActorRow row) => session.Run(
        $"INSERT INTO actor_events{Row}", actor, row.Seq, row.Bytes, row.Created);

    public static List<ActorRow> ReadEvents(SqlSession session, ActorRange range, long max) =>
    [
        .. session.Rows(
            $"SELECT seq, bytes, created FROM actor_events WHERE {InRange} ORDER BY seq LIMIT ?6",
            [.. ValuesOf(range), max]).Select(RowOf),
    ];

    public static long FindLastEvent(SqlSession session, string actor) => session.Scalar(
        $"SELECT max(seq) FROM actor_events WHERE {SeatRows.And}actor = ?1", actor) as long? ?? 0;

    public static void WriteSnapshot(SqlSession session, string actor, ActorRow row) => session.Run(
        $"INSERT INTO actor_snapshots{Row} ON CONFLICT({SeatRows.Column}actor, seq) "
        + "DO UPDATE SET bytes = excluded.bytes, created = excluded.created",
        actor, row.Seq, row.Bytes, row.Created);

    public static ActorRow? FindSnapshot(SqlSession session, ActorRange range) => session.Rows(
            $"SELECT seq, bytes, created FROM actor_snapshots WHERE {InRange} "
            + "ORDER BY seq DESC LIMIT 1",
            ValuesOf(range))
        .Select(RowOf).FirstOrDefault();

    public static void DeleteSnapshots(SqlSession session, ActorRange range) =>
        session.Run($"DELETE FROM actor_snapshots WHERE {InRange}", ValuesOf(range));

    private static object?[] ValuesOf(ActorRange range) =>
        [range.Actor, range.FirstSeq, range.LastSeq, range.FirstCreated, range.LastCreated];

    private static ActorRow RowOf(DbDataReader row) =>
        new(row.GetInt64(0), row.GetFieldValue<byte[]>(1), row.GetInt64(2));
}
