using System.Globalization;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Schema of the tables. The n-th migration leads to version n, each in a transaction of its own;
/// <c>user_version</c> records the version of a file. The tables and columns that a released
/// migration produces never change.
/// </summary>
internal static class SqliteSchema
{
    /// <summary>
    /// The tables of version 22, in which entries may be partly erased. A store gets this version
    /// only with the first such erasure, so that release 0.6.0 can open it until then. It has no
    /// migration, so the next one must lead to 24.
    /// </summary>
    public const int PartlyErasedVersion = 23;

    /// <summary>Application id in the file's header: "Goss".</summary>
    private const long ApplicationId = 0x476F7373;

    /// <summary>
    /// Topics, logs and entries. Columns that are read without the bodies precede them. Statistics
    /// are in the log's row, so that entries need not be counted.
    /// </summary>
    private const string First = """
        CREATE TABLE meta(key TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID;
        CREATE TABLE topics(
            number INTEGER PRIMARY KEY, id BLOB NOT NULL UNIQUE, name TEXT NOT NULL UNIQUE,
            own_incarnation INTEGER, position INTEGER NOT NULL DEFAULT 0);
        CREATE TABLE logs(
            number INTEGER PRIMARY KEY, topic INTEGER NOT NULL,
            author BLOB NOT NULL, incarnation INTEGER NOT NULL,
            admission_seq INTEGER NOT NULL, admission_id BLOB NOT NULL,
            floor INTEGER NOT NULL DEFAULT 1,
            head INTEGER NOT NULL DEFAULT 0, head_id BLOB NOT NULL DEFAULT (zeroblob(32)),
            delivered INTEGER NOT NULL DEFAULT 0,
            delivered_id BLOB NOT NULL DEFAULT (zeroblob(32)),
            closed_at INTEGER, proof_first BLOB, proof_first_signature BLOB,
            proof_second BLOB, proof_second_signature BLOB,
            entries INTEGER NOT NULL DEFAULT 0, payloads INTEGER NOT NULL DEFAULT 0,
            bytes INTEGER NOT NULL DEFAULT 0, oldest INTEGER NOT NULL DEFAULT 0,
            newest INTEGER NOT NULL DEFAULT 0,
            UNIQUE(topic, author, incarnation, admission_seq, admission_id));
        CREATE TABLE entries(
            number INTEGER PRIMARY KEY, topic INTEGER NOT NULL, log INTEGER NOT NULL,
            seq INTEGER NOT NULL, position INTEGER, id BLOB NOT NULL, prev BLOB NOT NULL,
            size INTEGER NOT NULL, payload_count INTEGER NOT NULL,
            time INTEGER NOT NULL, arrival INTEGER NOT NULL,
            header BLOB NOT NULL, signature BLOB NOT NULL, payloads BLOB NOT NULL);
        CREATE UNIQUE INDEX entries_by_slot ON entries(log, seq);
        CREATE INDEX entries_by_id ON entries(id);
        CREATE UNIQUE INDEX entries_by_position ON entries(topic, position)
            WHERE position IS NOT NULL;
        """;

    /// <summary>Keys that this node published under, and its own consumers' positions.</summary>
    private const string Second = """
        CREATE TABLE keys(
            topic INTEGER NOT NULL, key TEXT NOT NULL, log INTEGER NOT NULL, seq INTEGER NOT NULL,
            first INTEGER NOT NULL, count INTEGER NOT NULL, id BLOB NOT NULL,
            position INTEGER NOT NULL, PRIMARY KEY(topic, key)) WITHOUT ROWID;
        CREATE TABLE readers(
            number INTEGER PRIMARY KEY, topic INTEGER NOT NULL, kind INTEGER NOT NULL,
            name TEXT NOT NULL, position INTEGER NOT NULL, taken_back INTEGER NOT NULL,
            skipped TEXT NOT NULL, snapshot BLOB, UNIQUE(topic, kind, name));
        ALTER TABLE topics ADD COLUMN taken_back INTEGER NOT NULL DEFAULT 0;
        """;

    /// <summary>
    /// Entries of policy logs, also those past the end of their log; and the slots where a policy
    /// closes logs.
    /// </summary>
    private const string Third = """
        CREATE TABLE policies(
            number INTEGER PRIMARY KEY, topic INTEGER NOT NULL, id BLOB NOT NULL,
            header BLOB NOT NULL, signature BLOB NOT NULL, payloads BLOB NOT NULL,
            UNIQUE(topic, id));
        ALTER TABLE logs ADD COLUMN policy_end INTEGER;
        """;

    /// <summary>Statements that erase payloads, of entries that are held or may come.</summary>
    private const string Erasures = """
        CREATE TABLE erasures(
            number INTEGER PRIMARY KEY, topic INTEGER NOT NULL,
            author BLOB NOT NULL, incarnation INTEGER NOT NULL,
            admission_seq INTEGER NOT NULL, admission_id BLOB NOT NULL,
            seq INTEGER NOT NULL, id BLOB NOT NULL, erased_by BLOB NOT NULL,
            signature BLOB NOT NULL,
            UNIQUE(topic, author, incarnation, admission_seq, admission_id, seq, id, erased_by,
                signature));
        """;

    /// <summary>The denylist: bans, which expire, and blocks, which do not.</summary>
    private const string Exclusions = """
        CREATE TABLE exclusions(
            did BLOB NOT NULL, kind INTEGER NOT NULL, reason TEXT NOT NULL,
            since INTEGER NOT NULL, until INTEGER, PRIMARY KEY(did, kind)) WITHOUT ROWID;
        """;

    /// <summary>
    /// Segments, which retention removes as a whole, and positions of late entries. Where an author
    /// claims a time in the future, the time of arrival is used.
    /// </summary>
    private const string Retention = """
        CREATE TABLE segments(
            log INTEGER NOT NULL, number INTEGER NOT NULL, entries INTEGER NOT NULL,
            bytes INTEGER NOT NULL, newest INTEGER NOT NULL,
            PRIMARY KEY(log, number)) WITHOUT ROWID;
        INSERT INTO segments SELECT log, seq / 1024, count(*), sum(size),
            max(min(time, arrival)) FROM entries GROUP BY log, seq / 1024;
        CREATE TABLE late(
            topic INTEGER NOT NULL, position INTEGER NOT NULL,
            PRIMARY KEY(topic, position)) WITHOUT ROWID;
        ALTER TABLE logs ADD COLUMN lost TEXT NOT NULL DEFAULT '';
        ALTER TABLE logs ADD COLUMN floor_max INTEGER NOT NULL DEFAULT 1;
        """;

    /// <summary>
    /// Whether topic actors, which keep their state elsewhere, can start from the first entry.
    /// Their earlier snapshots and skipped positions stay; see <see cref="SqliteFormerActors"/>.
    /// </summary>
    private const string History = """
        CREATE TABLE subscriptions(
            topic INTEGER NOT NULL, name TEXT NOT NULL, position INTEGER NOT NULL,
            PRIMARY KEY(topic, name)) WITHOUT ROWID;
        INSERT INTO subscriptions SELECT topic, name, position FROM readers WHERE kind = 1;
        DELETE FROM readers WHERE kind = 1;
        ALTER TABLE readers RENAME TO former_actors;
        ALTER TABLE topics ADD COLUMN history BLOB;
        ALTER TABLE topics ADD COLUMN forgotten INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE topics ADD COLUMN forgotten_to INTEGER NOT NULL DEFAULT 0;
        UPDATE topics SET history = randomblob(8), forgotten = EXISTS(
            SELECT 1 FROM logs WHERE logs.topic = topics.number AND floor_max > 1);
        """;

    /// <summary>See <see cref="SqlRowMapper.Checksum"/>. Older entries have none.</summary>
    private const string Checksums = "ALTER TABLE entries ADD COLUMN checksum INTEGER";

    /// <summary>
    /// Places of payload lists in <see cref="PayloadFiles"/>. One without a <c>seq</c> is erased,
    /// and not overwritten yet.
    /// </summary>
    private const string Extents = """
        CREATE TABLE extents(
            log INTEGER NOT NULL, segment INTEGER NOT NULL, start INTEGER NOT NULL,
            length INTEGER NOT NULL, seq INTEGER, PRIMARY KEY(log, segment, start)) WITHOUT ROWID;
        CREATE INDEX extents_by_slot ON extents(log, seq, length);
        """;

    /// <summary>See <see cref="SqlPublishKeys"/>. Older keys have no content and no time.</summary>
    private const string KeyContents = """
        ALTER TABLE keys ADD COLUMN content BLOB;
        ALTER TABLE keys ADD COLUMN time INTEGER;
        CREATE INDEX keys_by_time ON keys(time) WHERE time IS NOT NULL;
        CREATE TABLE recovered_keys(
            topic INTEGER NOT NULL, key TEXT NOT NULL, log INTEGER NOT NULL, seq INTEGER NOT NULL,
            first INTEGER NOT NULL, count INTEGER NOT NULL, id BLOB NOT NULL,
            position INTEGER NOT NULL, content BLOB, time INTEGER,
            PRIMARY KEY(topic, key)) WITHOUT ROWID;
        CREATE INDEX recovered_keys_by_time ON recovered_keys(time) WHERE time IS NOT NULL;
        """;

    /// <summary>See <see cref="ConsumerOffset.Payloads"/>.</summary>
    private const string AcknowledgedPayloads =
        "ALTER TABLE subscriptions ADD COLUMN payloads INTEGER NOT NULL DEFAULT 0";

    /// <summary>See <see cref="SqlPositionGaps"/>.</summary>
    private const string PositionGaps = """
        CREATE TABLE position_gaps(
            topic INTEGER NOT NULL, low INTEGER NOT NULL, high INTEGER NOT NULL,
            PRIMARY KEY(topic, low)) WITHOUT ROWID;
        """;

    /// <summary>
    /// Erased entries, which retention does not delete. The form of an erasure is 98 bytes that
    /// begin with a zero.
    /// </summary>
    private const string Tombstones = """
        CREATE TABLE tombstones(
            number INTEGER PRIMARY KEY, log INTEGER NOT NULL, seq INTEGER NOT NULL,
            id BLOB NOT NULL, form BLOB NOT NULL, header BLOB NOT NULL, signature BLOB NOT NULL,
            UNIQUE(log, seq));
        INSERT INTO tombstones(log, seq, id, form, header, signature)
            SELECT log, seq, id, payloads, header, signature FROM entries
            WHERE payload_count = 0 AND length(payloads) = 98 AND substr(payloads, 1, 1) = x'00';
        """;

    /// <summary>See <see cref="SqlDeletedHeads"/> and <c>LogRecord.Skipped</c>.</summary>
    private const string DeletedHeads = """
        CREATE TABLE deleted_heads(
            log INTEGER PRIMARY KEY, seq INTEGER NOT NULL, id BLOB NOT NULL,
            header BLOB NOT NULL, signature BLOB NOT NULL);
        ALTER TABLE logs ADD COLUMN skipped TEXT NOT NULL DEFAULT '';
        """;

    /// <summary>See <see cref="SqlUnconfirmedKeys"/>.</summary>
    private const string UnconfirmedKeys = """
        CREATE TABLE unconfirmed_keys(
            topic INTEGER NOT NULL, did BLOB NOT NULL, PRIMARY KEY(topic, did)) WITHOUT ROWID;
        """;

    /// <summary>See <see cref="IGroupStore"/>.</summary>
    private const string ConsumerGroups = """
        CREATE TABLE consumer_groups(
            topic INTEGER NOT NULL, name TEXT NOT NULL, state BLOB NOT NULL,
            PRIMARY KEY(topic, name));
        """;

    /// <summary>
    /// See <see cref="TailTable"/>. Ids are random, so in one sorted index each entry would change
    /// another page. Sorted within runs of rows, new entries share a few pages.
    /// </summary>
    private const string Tail = """
        CREATE TABLE tail(
            number INTEGER PRIMARY KEY, continues INTEGER NOT NULL, records BLOB NOT NULL);
        DROP INDEX entries_by_id;
        CREATE INDEX entries_by_id ON entries(number >> 13, substr(id, 1, 4));
        """;

    /// <summary>See <see cref="SqlOrderIndex"/>.</summary>
    private const string SegmentTimes = """
        ALTER TABLE segments ADD COLUMN latest INTEGER NOT NULL DEFAULT 0;
        UPDATE segments SET latest = (
            SELECT coalesce(max(e.time), 0) FROM entries e WHERE e.log = segments.log
            AND e.seq >= segments.number * 1024 AND e.seq < (segments.number + 1) * 1024);
        """;

    /// <summary>See <see cref="IMessageIdStore"/>.</summary>
    private const string MessageIds = """
        CREATE TABLE message_ids(
            log INTEGER NOT NULL, seq INTEGER NOT NULL, item INTEGER NOT NULL, hash BLOB NOT NULL,
            content BLOB NOT NULL, id BLOB NOT NULL, position INTEGER NOT NULL,
            time INTEGER NOT NULL, PRIMARY KEY(log, seq, item)) WITHOUT ROWID;
        CREATE INDEX message_ids_by_hash ON message_ids(hash);
        CREATE TABLE cluster_members(did BLOB PRIMARY KEY, seen INTEGER NOT NULL) WITHOUT ROWID;
        """;

    /// <summary>
    /// The state of a consumer group has fields for attempts, types and a start. Older states stay
    /// valid, but an older version would drop these fields, so it must not open the store.
    /// </summary>
    private const string GroupAttempts = "SELECT 1";

    /// <summary>See <see cref="LogRecord.ImpliedAt"/>.</summary>
    private const string ImpliedSlots =
        "ALTER TABLE logs ADD COLUMN implied_at INTEGER NOT NULL DEFAULT 0";

    /// <summary>See <see cref="SqlEntryAges"/>. A segment may now have several files.</summary>
    private const string EntryAges = """
        CREATE TABLE entry_ages(
            log INTEGER NOT NULL, high INTEGER NOT NULL, low INTEGER NOT NULL,
            expiry_age INTEGER NOT NULL, order_age INTEGER NOT NULL, arrived INTEGER,
            PRIMARY KEY(log, high)) WITHOUT ROWID;
        INSERT INTO entry_ages
            SELECT s.log, min(s.number * 1024 + 1023, head), s.number * 1024, 0, 0, s.newest
            FROM segments s JOIN logs ON logs.number = s.log WHERE s.number * 1024 <= head;
        CREATE TABLE clock_leaps(
            number INTEGER PRIMARY KEY, last_entry INTEGER NOT NULL, shift INTEGER NOT NULL,
            low INTEGER NOT NULL, high INTEGER NOT NULL);
        """;

    public static readonly IReadOnlyList<string> Migrations =
    [
        First, Second, Third, Exclusions, Erasures, Retention, History, Checksums, Extents,
        KeyContents, AcknowledgedPayloads, PositionGaps, Tombstones, DeletedHeads,
        UnconfirmedKeys, ConsumerGroups, Tail, SegmentTimes, MessageIds, GroupAttempts,
        ImpliedSlots, EntryAges,
    ];

    /// <summary>Whether the file is of a version with <see cref="PayloadFiles"/>.</summary>
    public static bool HasExtents(SqliteSession session) =>
        Number(session, "SELECT count(*) FROM sqlite_master WHERE name = 'extents'") > 0;

    public static SchemaUpgrade Migrate(
        SqliteSession session, string file, IReadOnlyList<string> migrations)
    {
        var found = VersionOf(session, file, migrations.Count);
        for (var next = found; next < migrations.Count; next++)
        {
            session.Transact(() => session.Execute(
                $"PRAGMA application_id={ApplicationId}; {migrations[next]}; "
                + $"PRAGMA user_version={next + 1};"));
        }

        return new(found, migrations.Count);
    }

    /// <exception cref="StoreException">A newer version's file, or another program's.</exception>
    public static int VersionOf(SqliteSession session, string file, int newest)
    {
        var version = Number(session, "PRAGMA user_version");
        version -= version == PartlyErasedVersion && version > newest ? 1 : 0;
        if (version > newest)
        {
            throw StoreException.Newer(file, version, newest);
        }

        var isOurs = Number(session, "PRAGMA application_id") == ApplicationId;
        if (!isOurs && (version > 0 || Number(session, "SELECT count(*) FROM sqlite_master") > 0))
        {
            throw new SqliteDatabase(file).Corrupt("it is another program's database");
        }

        return (int)version;
    }

    /// <exception cref="StoreException">The file is not of this version.</exception>
    public static void RequireCurrent(SqliteSession session, string file)
    {
        if (VersionOf(session, file, Migrations.Count) < Migrations.Count)
        {
            throw new StoreException(
                StoreFault.Io,
                $"'{file}' is empty or was written by an older version. Start its node once to "
                + "upgrade it.");
        }
    }

    private static long Number(SqliteSession session, string sql) =>
        Convert.ToInt64(session.Scalar(sql), CultureInfo.InvariantCulture);
}
