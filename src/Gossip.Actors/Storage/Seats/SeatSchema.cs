using System.Globalization;
using System.Security.Cryptography;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>
/// The schema that contains all seats of a database: the list, and the tables of each seat's store
/// under a prefix. Instances of several releases share the list, so its columns can only be added.
/// </summary>
internal static class SeatSchema
{
    public const string Name = "gossip_seats";

    public const string HowToCreate = $"Have an administrator run: CREATE SCHEMA {Name} "
        + "AUTHORIZATION ROLE_OF_THE_SERVICE. The role of a second service must be a member of "
        + "the role that owns the schema";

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

    /// <summary>The tables that a seat has or has had, without their prefix.</summary>
    public static string[] StoreTables { get; } =
        [.. PostgresSchema.TablesOf(PostgresSchema.Version), .. SqlActorRows.Tables];

    public static string PrefixOf(long seat) =>
        string.Create(CultureInfo.InvariantCulture, $"seat{seat}_");

    /// <summary>Creates what is missing. Instances that start together take turns.</summary>
    /// <returns>The object id of the list, and the member secret of the network.</returns>
    public static (long List, byte[] Secret) Open(
        SqlSession session, string database, string network)
    {
        (long List, byte[] Secret) found = default;
        session.Transact(() =>
        {
            session.Scalar("SELECT 1 FROM pg_advisory_xact_lock(?1, 0)", LockClass);
            CreateIfMissing(session);
            var version = (int)session.Scalar($"SELECT version FROM {Name}.format")!;
            if (version > Version)
            {
                throw StoreException.Newer(database, version, Version);
            }

            var list = (long)session.Scalar($"SELECT '{Name}.seats'::regclass::oid::bigint")!;
            found = (list, ReadOrCreateSecret(session, network));
        });
        return found;
    }

    /// <summary>Creates or migrates the tables of a seat, through its writer.</summary>
    public static SchemaUpgrade Migrate(SqlSession writer, Seat seat)
    {
        if (seat.Format < PostgresSchema.Version)
        {
            writer.Transact(() =>
            {
                PostgresSchema.Upgrade(writer, seat.Format);
                if (seat.Format == 0)
                {
                    writer.Execute(SqlActorRows.Definition);
                }

                writer.Run(
                    $"UPDATE {Name}.seats SET format = ?1 WHERE id = ?2",
                    PostgresSchema.Version, seat.Id);
            });
        }

        return new(seat.Format, PostgresSchema.Version);
    }

    /// <summary>Asks the catalog, because another release may have created the tables.</summary>
    public static void DropTables(SqlSession session, string prefix)
    {
        var tables = session.Scalar(
            "SELECT string_agg(format('%I.%I', schemaname, tablename), ', ') FROM pg_tables "
            + "WHERE schemaname = ?1 AND starts_with(tablename, ?2)",
            Name, prefix);
        if (tables is not null)
        {
            // A backup can lock the tables for hours. While this waits, no instance can catch up.
            session.Execute(
                $"DO $$ BEGIN SET LOCAL lock_timeout = '50ms'; DROP TABLE {tables}; END $$");
        }
    }

    /// <summary>
    /// IF NOT EXISTS would need the right to create the schema, also where it exists. The catalog
    /// is queried because a lookup by name can use a cache from before the wait for the lock.
    /// </summary>
    private static void CreateIfMissing(SqlSession session)
    {
        if (session.Scalar($"SELECT 1 FROM pg_namespace WHERE nspname = '{Name}'") is null)
        {
            session.Execute($"CREATE SCHEMA {Name}");
        }

        session.Execute(SharedDatabase.UseOwnerRole);
        if (session.Scalar(
            $"SELECT 1 FROM pg_tables WHERE schemaname = '{Name}' AND tablename = 'format'")
            is null)
        {
            session.Execute(Definition);
        }
    }

    private static byte[] ReadOrCreateSecret(SqlSession session, string network)
    {
#pragma warning disable RS0030 // A secret that is stored must never come from a seed.
        var drawn = Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes));
#pragma warning restore RS0030
        session.InsertNew($"{Name}.networks VALUES(?1, ?2)", [network, drawn]);
        var stored =
            session.Scalar($"SELECT member_secret FROM {Name}.networks WHERE name = ?1", network);
        return Convert.FromBase64String((string)stored!);
    }
}
