using System.Globalization;
using System.Security.Cryptography;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>
/// The schema that contains all seats of a database: the list, and the
/// <see cref="SharedSchema"/>. Instances of several releases share the list, so its columns can
/// only be added. Only release 0.6.0 uses the table <c>readings</c>.
/// </summary>
internal static class SeatSchema
{
    public const string Name = "gossip_seats";

    /// <summary>
    /// The first half of the advisory lock of a seat is "Goss", and the second is its id. Commits
    /// share the lock, and a taking excludes them. The id 0 stands for the schema.
    /// </summary>
    public const int LockClass = 1198486387;

    /// <summary>The error of a write to a seat that another instance has taken.</summary>
    public const string SeatLost = "GS001";

    /// <summary>The error of a write that has reached another session than the writer's own.
    /// </summary>
    public const string SessionChanged = "GS002";

    /// <summary>Rises only with a change that instances of earlier releases cannot use.</summary>
    private const int Version = 1;

    private const int SecretBytes = 32;

    /// <summary>The schema may contain the tables of another program, so it is not dropped.
    /// </summary>
    private const string HowToGiveUp = $"ALTER SCHEMA {Name} RENAME TO {Name}_old";

    /// <summary>A restore adds the foreign keys last.</summary>
    private static readonly string[] ListParts =
    [
        "format", .. PostgresTables.WithKeys(["networks", "seats", "readings", "left_topics"]),
        "check_seat", "readings_reader_fkey", "readings_seat_fkey",
    ];

    /// <summary>
    /// The check compares the table's object id too, which a logical restore changes. Each of its
    /// statements sees the latest commits, so it sees a taking for which it has waited.
    /// </summary>
    private static readonly string Definition = $"""
        CREATE TABLE {Name}.format(version integer NOT NULL);
        INSERT INTO {Name}.format VALUES({Version});
        CREATE TABLE {Name}.networks(name text PRIMARY KEY, member_secret text NOT NULL);
        CREATE TABLE {Name}.seats(
            id serial PRIMARY KEY, network text NOT NULL, application text NOT NULL,
            did text NOT NULL UNIQUE, private_key text NOT NULL, format integer NOT NULL DEFAULT 0,
            number bigint NOT NULL DEFAULT 1, holder bigint NOT NULL, occupant bigint NOT NULL,
            runs bigint NOT NULL DEFAULT 1, is_released boolean NOT NULL DEFAULT false,
            renewed_at timestamptz NOT NULL DEFAULT now(),
            used_at timestamptz NOT NULL DEFAULT now(),
            address text NOT NULL DEFAULT '', topics_version bigint NOT NULL DEFAULT 0);
        CREATE TABLE {Name}.readings(
            reader integer NOT NULL REFERENCES {Name}.seats ON DELETE CASCADE,
            seat integer NOT NULL REFERENCES {Name}.seats ON DELETE CASCADE,
            occupant bigint NOT NULL, topic_names text[] NOT NULL, PRIMARY KEY(reader, seat));
        CREATE TABLE {Name}.left_topics(
            network text NOT NULL, application text NOT NULL, name text NOT NULL,
            PRIMARY KEY(network, application, name));
        CREATE PROCEDURE {Name}.check_seat(
            seat integer, taking bigint, instance bigint, list bigint, backend integer)
        LANGUAGE plpgsql AS $$
        BEGIN
            IF pg_backend_pid() <> backend THEN
                RAISE 'the session has changed' USING ERRCODE = '{SessionChanged}';
            END IF;
            PERFORM pg_advisory_xact_lock_shared({LockClass}, seat);
            PERFORM FROM {Name}.seats s WHERE s.id = seat AND s.number = taking
                AND s.holder = instance AND s.tableoid::bigint = list;
            IF NOT FOUND THEN
                RAISE 'seat % is no longer held', seat USING ERRCODE = '{SeatLost}';
            END IF;
        END $$;
        """;

    /// <summary>Begins the names of the tables of an old seat.</summary>
    public static string PrefixOf(long seat) =>
        string.Create(CultureInfo.InvariantCulture, $"seat{seat}_");

    /// <summary>
    /// Creates the list if nothing of it exists. Instances that start together take turns.
    /// </summary>
    /// <returns>
    /// The object id of the list, the member secret of the network, whether the database is not
    /// where it was, and what was done with a copy.
    /// </returns>
    /// <exception cref="StoreException">The schema cannot be used, or is incomplete.</exception>
    /// <exception cref="GossipException">store-copied.</exception>
    public static (long List, byte[] Secret, bool HasMoved, CopyChoice Copy) Open(
        SqlSession session, SeatedDatabase database, SeatUser user)
    {
        (long, byte[], bool, CopyChoice) found = default;
        session.Transact(() =>
        {
            session.Scalar("SELECT 1 FROM pg_advisory_xact_lock(?1, 0)", LockClass);
            CreateOrCheck(session, database, user.Network);
            session.Execute(PostgresTables.AddReplicaIdentity($"{Name}.format"));
            SharedSchema.CreateOrCheck(session, database.Name, HowToGiveUp);
            var list = (long)session.Scalar($"SELECT '{Name}.seats'::regclass::oid::bigint")!;
            var copy = SeatEnvironments.Record(session, user, database.Name);
            var secret = ReadOrCreateSecret(session, user.Network);
            found = (list, secret, SeatPlaces.Record(session, user, database.Name), copy);
        });
        return found;
    }

    /// <inheritdoc cref="PostgresDatabase.CreateWriteCheck"/>
    public static string CreateCheck(PostgresConnection connection, Seat seat, long list) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"CALL {Name}.check_seat({seat.Id}, {seat.Claim.Number}, {seat.Claim.Instance}, "
            + $"{list}, {connection.Scalar("SELECT pg_backend_pid()")})");

    public static int? ReadVersion(SqlSession session) =>
        session.Scalar($"SELECT max(version) FROM {Name}.format") as int?;

    /// <exception cref="StoreException">This release cannot use a schema of that version.
    /// </exception>
    public static void ThrowIfNewer(int version, string database)
    {
        if (version > Version)
        {
            throw StoreException.Newer(database, version, Version);
        }
    }

    public static byte[]? ReadSecret(SqlSession session, string network) =>
        session.Scalar($"SELECT member_secret FROM {Name}.networks WHERE name = ?1", network)
            is string stored
            ? Convert.FromBase64String(stored)
            : null;

    /// <exception cref="StoreException">A table or a key of the seat is missing.</exception>
    public static void ThrowUnlessComplete(SqlSession session, Seat seat, string database) =>
        PostgresTables.Read(session, Name).ThrowUnlessComplete(
            PostgresTables.WithKeys(PostgresSchema.TablesOf(seat.Format), PrefixOf(seat.Id)),
            database,
            $"DELETE FROM {Name}.seats WHERE id = {seat.Id}");

    /// <summary>
    /// Returns an id that has no tables. A restore resets the ids, and leaves the tables of the
    /// old seats that are younger than its dump.
    /// </summary>
    public static int DrawSeatId(SqlSession session)
    {
        var parts = PostgresTables.Read(session, Name).Parts;
        while (true)
        {
            var id = (int)session.Scalar($"SELECT nextval('{Name}.seats_id_seq')::integer")!;
            if (!parts.Any(part => part.StartsWith(PrefixOf(id), StringComparison.Ordinal)))
            {
                return id;
            }
        }
    }

    /// <summary>Asks the catalog, because another release may have created the tables.</summary>
    public static void DropTables(SqlSession session, string prefix, string wait = "50ms")
    {
        var tables = session.Scalar(
            "SELECT string_agg(format('%I.%I', schemaname, tablename), ', ') FROM pg_tables "
            + "WHERE schemaname = ?1 AND starts_with(tablename, ?2)",
            Name, prefix);
        if (tables is not null)
        {
            // A backup can lock the tables for hours.
            session.Execute(
                $"DO $$ BEGIN SET LOCAL lock_timeout = '{wait}'; DROP TABLE {tables}; END $$");
        }
    }

    /// <summary>
    /// A restore first drops the schema, and a parallel one can complete the list before the seats.
    /// Only its session, or an earlier attempt, shows that it is running then.
    /// </summary>
    private static void CreateOrCheck(SqlSession session, SeatedDatabase shared, string network)
    {
        var database = shared.Name;
        var tables = PostgresTables.Read(session, Name);
        var isEmpty = !tables.Parts.Overlaps(ListParts)
            && !tables.Parts.Any(part => part.EndsWith("_entries", StringComparison.Ordinal)
                && part.StartsWith("seat", StringComparison.Ordinal));
        var isRestoring = session.Scalar(PostgresTables.IsRestoring) is true;
        if (isEmpty && (isRestoring || shared.HasFoundSchema))
        {
            throw PostgresTables.DescribeRestore(database);
        }

        shared.HasFoundSchema = !isEmpty;
        SeatAccess.Enter(session, database);
        if (isEmpty)
        {
            session.Execute(Definition);
            return;
        }

        tables.ThrowUnlessComplete(ListParts, database, HowToGiveUp);
        var version = ReadVersion(session)
            ?? throw tables.DescribeIncomplete("its version", database, HowToGiveUp);
        ThrowIfNewer(version, database);
        if (isRestoring && !SeatPlaces.IsKnown(session, network))
        {
            throw PostgresTables.DescribeRestore(database);
        }
    }

    private static byte[] ReadOrCreateSecret(SqlSession session, string network)
    {
#pragma warning disable RS0030 // A secret that is stored must never come from a seed.
        var drawn = Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes));
#pragma warning restore RS0030
        session.InsertNew($"{Name}.networks VALUES(?1, ?2)", [network, drawn]);
        return ReadSecret(session, network)!;
    }
}
