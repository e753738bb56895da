using System.Globalization;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// The tables of <see cref="SqliteSchema"/> in PostgreSQL. The n-th migration leads to version n. A
/// released migration is never edited.
/// </summary>
internal static class PostgresSchema
{
    /// <summary>The schema that holds all tables, apart from the application's.</summary>
    public const string Name = "gossip";

    /// <summary>The counterpart of <see cref="SqliteSchema.PartlyErasedVersion"/>.</summary>
    public const int PartlyErasedVersion = 14;

    /// <summary>
    /// Names sort by their bytes, as in every store. Payloads are not compressed: that takes longer
    /// than all else.
    /// </summary>
    private const string First = """
        CREATE TABLE topics(
            number bigserial PRIMARY KEY, id bytea NOT NULL UNIQUE,
            name text COLLATE "C" NOT NULL UNIQUE, own_incarnation bigint, history bytea NOT NULL,
            position bigint NOT NULL DEFAULT 0, taken_back bigint NOT NULL DEFAULT 0,
            forgotten bigint NOT NULL DEFAULT 0, forgotten_to bigint NOT NULL DEFAULT 0);
        CREATE TABLE logs(
            number bigserial PRIMARY KEY, topic bigint NOT NULL,
            author bytea NOT NULL, incarnation bigint NOT NULL,
            admission_seq bigint NOT NULL, admission_id bytea NOT NULL,
            floor bigint NOT NULL DEFAULT 1, floor_max bigint NOT NULL DEFAULT 1,
            head bigint NOT NULL DEFAULT 0, delivered bigint NOT NULL DEFAULT 0,
            head_id bytea NOT NULL DEFAULT decode(repeat('00', 32), 'hex'),
            delivered_id bytea NOT NULL DEFAULT decode(repeat('00', 32), 'hex'),
            closed_at bigint, policy_end bigint, proof_first bytea, proof_first_signature bytea,
            proof_second bytea, proof_second_signature bytea, lost text NOT NULL DEFAULT '',
            entries bigint NOT NULL DEFAULT 0, payloads bigint NOT NULL DEFAULT 0,
            bytes bigint NOT NULL DEFAULT 0, oldest bigint NOT NULL DEFAULT 0,
            newest bigint NOT NULL DEFAULT 0,
            UNIQUE(topic, author, incarnation, admission_seq, admission_id));
        CREATE TABLE entries(
            number bigserial PRIMARY KEY, topic bigint NOT NULL, log bigint NOT NULL,
            seq bigint NOT NULL, position bigint, size bigint NOT NULL,
            payload_count bigint NOT NULL, time bigint NOT NULL, arrival bigint NOT NULL,
            checksum bigint NOT NULL, id bytea NOT NULL, prev bytea NOT NULL,
            header bytea NOT NULL, signature bytea NOT NULL, payloads bytea NOT NULL);
        ALTER TABLE entries ALTER payloads SET STORAGE EXTERNAL;
        CREATE UNIQUE INDEX entries_by_slot ON entries(log, seq);
        CREATE INDEX entries_by_id ON entries(id);
        CREATE UNIQUE INDEX entries_by_position ON entries(topic, position)
            WHERE position IS NOT NULL;
        CREATE TABLE keys(
            topic bigint NOT NULL, key text COLLATE "C" NOT NULL, log bigint NOT NULL,
            seq bigint NOT NULL, first bigint NOT NULL, count bigint NOT NULL, id bytea NOT NULL,
            position bigint NOT NULL, PRIMARY KEY(topic, key));
        CREATE TABLE policies(
            number bigserial PRIMARY KEY, topic bigint NOT NULL, id bytea NOT NULL,
            header bytea NOT NULL, signature bytea NOT NULL, payloads bytea NOT NULL,
            UNIQUE(topic, id));
        CREATE TABLE erasures(
            number bigserial PRIMARY KEY, topic bigint NOT NULL,
            author bytea NOT NULL, incarnation bigint NOT NULL,
            admission_seq bigint NOT NULL, admission_id bytea NOT NULL, seq bigint NOT NULL,
            id bytea NOT NULL, erased_by bytea NOT NULL, signature bytea NOT NULL,
            UNIQUE(topic, author, incarnation, admission_seq, admission_id, seq, id, erased_by,
                signature));
        CREATE TABLE exclusions(
            did bytea NOT NULL, kind bigint NOT NULL, reason text NOT NULL,
            since bigint NOT NULL, until bigint, PRIMARY KEY(did, kind));
        CREATE TABLE segments(
            log bigint NOT NULL, number bigint NOT NULL, entries bigint NOT NULL,
            bytes bigint NOT NULL, newest bigint NOT NULL, PRIMARY KEY(log, number));
        CREATE TABLE late(
            topic bigint NOT NULL, position bigint NOT NULL, PRIMARY KEY(topic, position));
        CREATE TABLE subscriptions(
            topic bigint NOT NULL, name text COLLATE "C" NOT NULL, position bigint NOT NULL,
            PRIMARY KEY(topic, name));
        CREATE TABLE former_actors(topic bigint NOT NULL, name text NOT NULL);
        """;

    /// <summary>See <see cref="SqlPublishKeys"/>. Older keys have no content and no time.</summary>
    private const string KeyContents = """
        ALTER TABLE keys ADD COLUMN content bytea, ADD COLUMN time bigint;
        CREATE INDEX keys_by_time ON keys(time) WHERE time IS NOT NULL;
        CREATE TABLE recovered_keys(
            topic bigint NOT NULL, key text COLLATE "C" NOT NULL, log bigint NOT NULL,
            seq bigint NOT NULL, first bigint NOT NULL, count bigint NOT NULL, id bytea NOT NULL,
            position bigint NOT NULL, content bytea, time bigint, PRIMARY KEY(topic, key));
        CREATE INDEX recovered_keys_by_time ON recovered_keys(time) WHERE time IS NOT NULL;
        """;

    /// <summary>See <see cref="ConsumerOffset.Payloads"/>.</summary>
    private const string AcknowledgedPayloads =
        "ALTER TABLE subscriptions ADD COLUMN payloads integer NOT NULL DEFAULT 0";

    /// <summary>See <see cref="SqlPositionGaps"/>.</summary>
    private const string PositionGaps = """
        CREATE TABLE position_gaps(
            topic bigint NOT NULL, low bigint NOT NULL, high bigint NOT NULL,
            PRIMARY KEY(topic, low));
        """;

    private const string Tombstones = """
        CREATE TABLE tombstones(
            log bigint NOT NULL, seq bigint NOT NULL, id bytea NOT NULL, form bytea NOT NULL,
            header bytea NOT NULL, signature bytea NOT NULL, PRIMARY KEY(log, seq));
        INSERT INTO tombstones SELECT log, seq, id, payloads, header, signature FROM entries
            WHERE payload_count = 0 AND length(payloads) = 98
            AND substr(payloads, 1, 1) = decode('00', 'hex');
        """;

    /// <summary>See <see cref="SqlDeletedHeads"/> and <c>LogRecord.Skipped</c>.</summary>
    private const string DeletedHeads = """
        CREATE TABLE deleted_heads(
            log bigint PRIMARY KEY, seq bigint NOT NULL, id bytea NOT NULL,
            header bytea NOT NULL, signature bytea NOT NULL);
        ALTER TABLE logs ADD COLUMN skipped text NOT NULL DEFAULT '';
        """;

    /// <summary>See <see cref="SqlUnconfirmedKeys"/>.</summary>
    private const string UnconfirmedKeys = """
        CREATE TABLE unconfirmed_keys(
            topic bigint NOT NULL, did bytea NOT NULL, PRIMARY KEY(topic, did));
        """;

    /// <summary>See <see cref="IGroupStore"/>.</summary>
    private const string ConsumerGroups = """
        CREATE TABLE consumer_groups(
            topic bigint NOT NULL, name text COLLATE "C" NOT NULL, state bytea NOT NULL,
            PRIMARY KEY(topic, name));
        """;

    /// <summary>See <see cref="SqlOrderIndex"/>.</summary>
    private const string SegmentTimes = """
        ALTER TABLE segments ADD COLUMN latest bigint NOT NULL DEFAULT 0;
        UPDATE segments SET latest = (
            SELECT coalesce(max(e.time), 0) FROM entries e WHERE e.log = segments.log
            AND e.seq >= segments.number * 1024 AND e.seq < (segments.number + 1) * 1024);
        """;

    /// <summary>See <see cref="IMessageIdStore"/>.</summary>
    private const string MessageIds = """
        CREATE TABLE message_ids(
            log bigint NOT NULL, seq bigint NOT NULL, item bigint NOT NULL, hash bytea NOT NULL,
            content bytea NOT NULL, id bytea NOT NULL, position bigint NOT NULL,
            time bigint NOT NULL, PRIMARY KEY(log, seq, item));
        CREATE INDEX message_ids_by_hash ON message_ids(hash);
        CREATE TABLE cluster_members(did bytea PRIMARY KEY, seen bigint NOT NULL);
        """;

    /// <summary>Changes no table; see the migration of this name in <see cref="SqliteSchema"/>.
    /// </summary>
    private const string GroupAttempts = "SELECT 1";

    /// <summary>See <see cref="LogRecord.ImpliedAt"/>.</summary>
    private const string ImpliedSlots =
        "ALTER TABLE logs ADD COLUMN implied_at bigint NOT NULL DEFAULT 0";

    /// <summary>See <see cref="SqlEntryAges"/>.</summary>
    private const string EntryAges = """
        CREATE TABLE entry_ages(
            log bigint NOT NULL, high bigint NOT NULL, low bigint NOT NULL,
            expiry_age bigint NOT NULL, order_age bigint NOT NULL, arrived bigint,
            PRIMARY KEY(log, high));
        INSERT INTO entry_ages
            SELECT s.log, least(s.number * 1024 + 1023, head), s.number * 1024, 0, 0, s.newest
            FROM segments s JOIN logs ON logs.number = s.log WHERE s.number * 1024 <= head;
        CREATE TABLE clock_leaps(
            number bigserial PRIMARY KEY, last_entry bigint NOT NULL, shift bigint NOT NULL,
            low bigint NOT NULL, high bigint NOT NULL);
        """;

    private static readonly string[] Migrations =
    [
        First, KeyContents, AcknowledgedPayloads, PositionGaps, Tombstones, DeletedHeads,
        UnconfirmedKeys, ConsumerGroups, SegmentTimes, MessageIds, GroupAttempts,
        ImpliedSlots, EntryAges,
    ];

    /// <summary>The version that this release writes.</summary>
    public static int Version => Migrations.Length;

    /// <summary>Moves and migrates in one transaction, under the writer's lock.</summary>
    /// <returns>The notice is what the operator should know about the place of the tables.
    /// </returns>
    public static (SchemaUpgrade Upgrade, string? Notice) Migrate(
        PostgresWriterSession session, PostgresDatabase database, string? epoch)
    {
        string? notice = null;
        var version = 0;
        session.Transact(() =>
        {
            (database.Schema, notice) = PostgresPlacement.Settle(session, database.Name, epoch);
            version = VersionIn(session, database.Schema, database.Name);
            ThrowIfPartial(session, database, version);
            Upgrade(session, version);
            if (!PostgresTables.Read(session, database.Schema).Parts
                .IsSupersetOf(SqlKeyIndex.Tables))
            {
                session.Execute($"DROP TABLE IF EXISTS {string.Join(", ", SqlKeyIndex.Tables)}");
                session.Execute(SqlKeyIndex.InPostgres);
            }

            session.Execute(PostgresTables.AddReplicaIdentityToStore());
        });
        database.HasTables = true;
        session.BeginWriteChecks();
        return (new(version, Migrations.Length), notice);
    }

    /// <summary>Runs the migrations after a version. Call it in a transaction.</summary>
    public static void Upgrade(SqlSession session, int version)
    {
        if (version == 0)
        {
            CreateTables(session, version);
        }

        Array.ForEach(Migrations[version..], session.Execute);
        if (session.GetMeta("schema") != $"{PartlyErasedVersion}")
        {
            session.SetMeta("schema", $"{Migrations.Length}");
        }
    }

    /// <summary>Creates the tables of a version, without any rows.</summary>
    public static void CreateTables(SqlSession session, int version)
    {
        session.Execute("CREATE TABLE IF NOT EXISTS meta(key text PRIMARY KEY, value text)");
        Array.ForEach(Migrations[..version], session.Execute);
    }

    /// <summary>Reads the version of the store in a schema; 0 if there is none.</summary>
    /// <exception cref="StoreException">The store is newer than this build.</exception>
    public static int VersionIn(SqlSession session, string schema, string database)
    {
        var text = session.Scalar("SELECT to_regclass(?1) IS NULL", $"{schema}.meta") is true
            ? null
            : (string?)session.Scalar($"SELECT value FROM {schema}.meta WHERE key = 'schema'");
        var version = int.Parse(text ?? "0", CultureInfo.InvariantCulture);
        return version <= PartlyErasedVersion
            ? Math.Min(version, Migrations.Length)
            : throw StoreException.Newer(database, version, Migrations.Length);
    }

    /// <exception cref="StoreException">A table or a key of this version is missing.</exception>
    public static void ThrowUnlessComplete(
        PostgresTables tables, int version, PostgresDatabase database) =>
        tables.ThrowUnlessComplete(
            PostgresTables.WithKeys(TablesOf(version)), database.Name, HowToGiveUp(database));

    /// <summary>Lists the tables that a store of a version has.</summary>
    public static string[] TablesOf(int version) => version == 0
        ? []
        :
        [
            "meta",
            .. Migrations[..version]
                .SelectMany(sql => sql.Split("CREATE TABLE ").Skip(1))
                .Select(definition => definition.Split('(')[0]),
        ];

    /// <summary>A store that is being restored has tables before it has a version.</summary>
    private static void ThrowIfPartial(SqlSession session, PostgresDatabase database, int version)
    {
        var tables = PostgresTables.Read(session, database.Schema);
        if (version > 0)
        {
            ThrowUnlessComplete(tables, version, database);
        }
        else if (tables.Parts.Overlaps(TablesOf(Version).Except(["meta"])))
        {
            throw tables.DescribeIncomplete("its version", database.Name, HowToGiveUp(database));
        }
        else if (session.Scalar(PostgresTables.IsRestoring) is true)
        {
            throw PostgresTables.DescribeRestore(database.Name);
        }
    }

    /// <summary>Any other schema also has the application's tables.</summary>
    private static string HowToGiveUp(PostgresDatabase database) => database.Schema == Name
        ? $"ALTER SCHEMA {Name} RENAME TO {Name}_old"
        : $"ALTER TABLE {database.Schema}.topics RENAME TO topics_old";
}
