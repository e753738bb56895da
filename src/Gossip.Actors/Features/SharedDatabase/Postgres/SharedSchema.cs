using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>
/// The tables that all seats share: those of a store of one node, in which a column tells whose
/// each private row is. They are created once, so no later start changes the catalog.
/// </summary>
internal static class SharedSchema
{
    /// <summary>
    /// A physical restore or a failover changes the start time of the server. A logical restore or
    /// a copy changes the database, the table, or the transaction that wrote the row.
    /// </summary>
    public const string RunMark = $"""
        SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()),
            (SELECT oid FROM pg_database WHERE datname = current_database()), tableoid, xmin)
        FROM {SeatSchema.Name}.format
        """;

    /// <summary>The version of <see cref="PostgresSchema"/> from which these tables derive.
    /// </summary>
    private const int BaseVersion = 13;

    /// <summary>
    /// Restoring a backup from before the upgrade replaces the list of seats, and can leave these
    /// tables. They then have what the restore has undone, under ids that new seats will get.
    /// </summary>
    private const string IsLeftByRestore = $"""
        SELECT '{SeatSchema.Name}.format'::regclass::oid > '{SeatSchema.Name}.run'::regclass::oid
            AND EXISTS(SELECT FROM {SeatSchema.Name}.meta)
            AND NOT EXISTS(SELECT FROM {SeatSchema.Name}.seats WHERE format >= ?1)
        """;

    /// <summary>
    /// No index has a column that an append changes, so that the server can keep each new version
    /// of a row on its page.
    /// </summary>
    private static readonly string Changes = $"""
        ALTER TABLE topics DROP CONSTRAINT topics_id_key, DROP CONSTRAINT topics_name_key,
            DROP own_incarnation, ADD network text NOT NULL, ADD scope text NOT NULL,
            ADD changes bigint NOT NULL DEFAULT 0, ADD reshaped bigint NOT NULL DEFAULT 0,
            ADD revision bigint NOT NULL, ADD region text NOT NULL DEFAULT '';
        CREATE UNIQUE INDEX topics_by_id ON topics(network, id, scope);
        ALTER TABLE logs ADD changed bigint NOT NULL DEFAULT 0;
        ALTER TABLE tombstones ADD changed bigint NOT NULL DEFAULT 0;
        ALTER TABLE former_actors REPLICA IDENTITY FULL;
        CREATE TABLE seat_topics(
            seat integer NOT NULL, id bytea NOT NULL, name text COLLATE "C" NOT NULL,
            number bigint NOT NULL, own_incarnation bigint, application text NOT NULL,
            did bytea NOT NULL, is_leaving integer NOT NULL DEFAULT 0,
            PRIMARY KEY(seat, id), UNIQUE(number, seat));
        CREATE TABLE leftovers(
            topic bigint NOT NULL, seat integer NOT NULL, PRIMARY KEY(topic, seat));
        CREATE TABLE former_seats(
            seat integer PRIMARY KEY, network text NOT NULL, did bytea NOT NULL,
            private_key text NOT NULL, has_rows integer NOT NULL DEFAULT 1);
        CREATE TABLE run(
            is_only boolean PRIMARY KEY DEFAULT true, mark text NOT NULL, gap bigint NOT NULL);
        INSERT INTO run(mark, gap) VALUES(({RunMark}), 0);
        {SqlKeyIndex.InPostgres}
        {SharedMarks.Definition}
        {SeatActors.Definition}
        CREATE TABLE retention_terms(
            topic bigint NOT NULL, seat integer NOT NULL, terms bytea NOT NULL,
            PRIMARY KEY(topic, seat));
        CREATE TABLE store_clock(
            is_only boolean PRIMARY KEY DEFAULT true,
            seen bigint NOT NULL, shifted bigint NOT NULL);
        INSERT INTO store_clock(seen, shifted) VALUES(0, 0);
        {AddSeat("meta", "seat, key")}
        {AddSeat("subscriptions", "topic, seat, name")}
        {AddSeat("consumer_groups", "topic, seat, name")}
        {AddSeat("keys", "seat, topic, key")}
        {AddSeat("recovered_keys", "seat, topic, key")}
        {AddSeat("exclusions", "seat, did, kind")}
        {AddSeat("cluster_members", "seat, did")}
        {AddSeat("actor_events", "seat, actor, seq")}
        {AddSeat("actor_snapshots", "seat, actor, seq")}
        """;

    public static IEnumerable<string> Tables =>
    [
        .. PostgresSchema.TablesOf(BaseVersion), .. SqlActorRows.Tables,
        .. Changes.Split("CREATE TABLE ").Skip(1).Select(definition => definition.Split('(')[0]),
    ];

    /// <summary>A parallel restore adds the unique indexes in any order.</summary>
    private static IEnumerable<string> Parts =>
    [
        .. PostgresTables.WithKeys(Tables), "topics_by_id",
        "logs_topic_author_incarnation_admission_seq_admission_id_key",
        AppendFunction.Name, AppendFunction.Lock,
    ];

    /// <summary>Call it in a transaction, with the lock of the schema.</summary>
    /// <exception cref="StoreException">The tables are incomplete.</exception>
    public static void CreateOrCheck(SqlSession session, string database, string giveUp)
    {
        const string AnySeat = $"SELECT 1 FROM {SeatSchema.Name}.seats WHERE format >= ?1 LIMIT 1";
        var isInUse = session.Scalar(AnySeat, Seat.OneStoreFormat) is not null;
        var tables = PostgresTables.Read(session, SeatSchema.Name);
        if (isInUse || tables.Parts.Overlaps(Parts))
        {
            tables.ThrowUnlessComplete(Parts, database, giveUp);
            if (isInUse || session.Scalar(IsLeftByRestore, Seat.OneStoreFormat) is not true)
            {
                return;
            }

            session.Execute(
                $"DROP TABLE {string.Join(", ", Tables.Select(Qualify))}; DROP ROUTINE "
                + $"{Qualify(AppendFunction.Name)}, {Qualify(AppendFunction.Lock)}");
        }

        session.Execute($"SET LOCAL search_path TO {SeatSchema.Name}");
        PostgresSchema.CreateTables(session, BaseVersion);
        session.Execute(SqlActorRows.Definition);
        session.Execute(Changes);
        session.Execute(AppendFunction.Definition);
    }

    private static string Qualify(string name) => $"{SeatSchema.Name}.{name}";

    private static string AddSeat(string table, string key) =>
        $"ALTER TABLE {table} ADD seat integer NOT NULL, DROP CONSTRAINT {table}_pkey, "
        + $"ADD PRIMARY KEY({key});";
}
