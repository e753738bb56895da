using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// The changes of one class of entities in a topic, by entity. It is made from the topic's log, and
/// made anew if it is lost. Changes of it are committed with the actor's position, so one
/// transaction stays open until then.
/// </summary>
internal sealed class EntityIndex : IDisposable
{
    private const int Version = 3;

    /// <summary>
    /// A change's number is its entry's position, then 12 bits for the payload: rows are appended,
    /// and those of an entry are a range.
    /// </summary>
    private const string Schema = """
        CREATE TABLE reader(id TEXT NOT NULL, position INTEGER NOT NULL);
        CREATE TABLE log(
          number INTEGER PRIMARY KEY, digest BLOB NOT NULL, author BLOB NOT NULL);
        CREATE TABLE change(
          entity TEXT NOT NULL, number INTEGER PRIMARY KEY,
          entry BLOB NOT NULL, log INTEGER NOT NULL, seq INTEGER NOT NULL, time INTEGER NOT NULL,
          seen BLOB NOT NULL, command TEXT, seen_at BLOB NOT NULL, mark TEXT,
          events BLOB NOT NULL);
        CREATE INDEX change_entity ON change(entity);
        CREATE TABLE entry(id BLOB PRIMARY KEY, first INTEGER NOT NULL) WITHOUT ROWID;
        CREATE TABLE missing(
          entry BLOB NOT NULL, entity TEXT NOT NULL, PRIMARY KEY(entry, entity)) WITHOUT ROWID;
        CREATE TABLE snapshot(
          entity TEXT PRIMARY KEY, position INTEGER NOT NULL, code TEXT NOT NULL,
          data BLOB NOT NULL) WITHOUT ROWID;
        CREATE TABLE erased(
          entry BLOB PRIMARY KEY, log BLOB NOT NULL, seq INTEGER NOT NULL) WITHOUT ROWID;
        """;

    private const string First = "(SELECT first FROM entry WHERE id = ?1)";
    private const string OfEntry = $"FROM change WHERE number BETWEEN {First} AND {First} + 4095";

    private static readonly string[] Tables =
    [
        "reader", "log", "change", "entry", "missing", "snapshot", "erased",
        .. CheckpointIndex.Tables,
    ];

    private readonly SqliteSession _session;
    private readonly SegmentLength _segmentLength;
    private readonly Dictionary<UInt128, long> _numbers = [];
    private readonly Dictionary<long, (UInt128 Digest, Did Author)> _logs = [];

    private EntityIndex(SqliteSession session, SegmentLength segmentLength)
    {
        _session = session;
        _segmentLength = segmentLength;
        if ((long)session.Scalar("PRAGMA user_version")! != Version)
        {
            Clear();
            return;
        }

        var reader = session.Rows("SELECT id, position FROM reader")
            .Select(row => (row.GetString(0), row.GetInt64(1))).Single();
        (Id, Position) = reader;
        foreach (var row in session.Rows("SELECT number, digest, author FROM log"))
        {
            Know(row.GetInt64(0), Number(row, 1), Did.FromKey(row.GetFieldValue<byte[]>(2)));
        }

        Checkpoints = new(session, segmentLength);
        session.Run("BEGIN IMMEDIATE");
    }

    public CheckpointIndex Checkpoints { get; private set; } = null!;

    /// <summary>Differs for each index that was made, so that a lost one is noticed.</summary>
    public string Id { get; private set; } = "";

    /// <summary>Position in the topic's order of delivery up to which it is complete.</summary>
    public long Position { get; set; }

    /// <summary>Opens an index; one that is damaged is made anew.</summary>
    public static EntityIndex Open(string file, SegmentLength segmentLength = default)
    {
        try
        {
            return new(SqliteSession.OpenWriter(file), segmentLength);
        }
        catch (SqliteException e)
            when (e.SqliteErrorCode is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB)
        {
            File.Delete(file);
            File.Delete($"{file}-wal");
            return new(SqliteSession.OpenWriter(file), segmentLength);
        }
    }

    /// <summary>Forgets everything: the log is read from its beginning.</summary>
    public void Clear()
    {
        _session.Rollback();
        (Id, Position) = (RandomSource.NextHex(16), 0);
        _logs.Clear();
        _numbers.Clear();
        _session.Transact(() =>
        {
            foreach (var table in Tables)
            {
                _session.Execute($"DROP TABLE IF EXISTS {table}");
            }

            _session.Execute($"{Schema} {CheckpointIndex.Schema} PRAGMA user_version = {Version};");
            _session.Run("INSERT INTO reader VALUES (?1, 0)", Id);
        });
        Checkpoints = new(_session, _segmentLength);
        _session.Run("BEGIN IMMEDIATE");
    }

    /// <summary>Makes all until <see cref="Position"/> durable.</summary>
    public void Commit()
    {
        _session.Run("UPDATE reader SET position = ?1", Position);
        Checkpoints.Save();
        _session.Run("COMMIT");
        _session.Run("BEGIN IMMEDIATE");
    }

    /// <summary>
    /// Adds a change. False when an earlier one says that its writer had applied this one: the
    /// places of both are computed anew, so that they do not depend on the order of arrival.
    /// </summary>
    public bool Add(string entity, long position, EntityChange change)
    {
        var entry = Bytes(change.Entry);
        _session.Run("INSERT OR IGNORE INTO entry VALUES (?1, ?2 << 12)", entry, position);
        _session.Run(
            "INSERT INTO change "
            + "VALUES (?1, (?2 << 12) + ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)",
            entity, position, change.Payload, entry, NumberOf(change), change.Seq,
            change.Time, MemoryMarshal.AsBytes(change.Seen.AsSpan()).ToArray(), change.CommandId,
            MemoryMarshal.AsBytes(change.SeenAt.AsSpan()).ToArray(), change.Mark.ToText(),
            change.Events!.Value);
        foreach (var seen in change.Seen)
        {
            _session.Run(
                "INSERT OR IGNORE INTO missing SELECT ?1, ?2 "
                + $"WHERE NOT EXISTS (SELECT 1 {OfEntry} AND entity = ?2) "
                + "AND NOT EXISTS (SELECT 1 FROM erased WHERE entry = ?1)",
                Bytes(seen), entity);
        }

        var named = _session.Change(
            "DELETE FROM missing WHERE entry = ?1 AND entity = ?2", entry, entity);
        if (named == 0)
        {
            return true;
        }

        RemoveSnapshot(entity);
        return false;
    }

    /// <summary>Saves the state of an entity at <see cref="Position"/>.</summary>
    /// <param name="entity">Its id.</param>
    /// <param name="code">Version of the program that computed it.</param>
    /// <param name="data">The snapshot.</param>
    public void Save(string entity, string code, byte[] data) => _session.Run(
        "INSERT OR REPLACE INTO snapshot VALUES (?1, ?2, ?3, ?4)", entity, Position, code, data);

    /// <summary>The snapshot of an entity that this version of the program saved.</summary>
    public (long Position, byte[] Data)? FindSnapshot(string entity, string code) => _session
        .Rows("SELECT position, data FROM snapshot WHERE entity = ?1 AND code = ?2", entity, code)
        .Select(row => ((long, byte[])?)(row.GetInt64(0), row.GetFieldValue<byte[]>(1)))
        .FirstOrDefault();

    public void RemoveSnapshot(string entity) =>
        _session.Run("DELETE FROM snapshot WHERE entity = ?1", entity);

    public void RemoveSnapshots() => _session.Run("DELETE FROM snapshot");

    /// <summary>The next entities by id that have changes, or stand in the checkpoint.</summary>
    public string[] EntitiesAfter(string entity, int count) =>
    [
        .. _session.Rows(
            "SELECT entity FROM change WHERE entity > ?1 UNION "
            + "SELECT entity FROM part WHERE checkpoint = ?2 AND entity > ?1 ORDER BY 1 LIMIT ?3",
            entity, Checkpoints.Current.Id, count).Select(row => row.GetString(0)),
    ];

    /// <summary>As <see cref="EntitiesAfter"/>, of the ids that begin with a prefix.</summary>
    public string[] EntitiesWith(string prefix, string after, int count) =>
    [
        .. _session
            .Rows(
                "SELECT entity FROM change WHERE entity >= max(?1, ?4) AND entity <> ?1 UNION "
                + "SELECT entity FROM part WHERE checkpoint = ?2 AND entity >= max(?1, ?4) "
                + "AND entity <> ?1 ORDER BY 1 LIMIT ?3",
                after, Checkpoints.Current.Id, count, prefix)
            .Select(row => row.GetString(0))
            .TakeWhile(id => id.StartsWith(prefix, StringComparison.Ordinal)),
    ];

    /// <summary>Removes the changes that retention may remove from the topic.</summary>
    public void Trim(Frontier released)
    {
        var isAnyNew = false;
        foreach (var log in released.Logs.Keys)
        {
            var floor = Math.Max(1, _segmentLength.FloorAt(released.HeadOf(log)));
            var isNew = Checkpoints.Read.Contains(log, floor - 1);
            isAnyNew |= isNew;
            Checkpoints.Read = Checkpoints.Read.From(log, floor);
            if (isNew && _numbers.TryGetValue(log, out var number))
            {
                _session.Run("DELETE FROM change WHERE log = ?1 AND seq < ?2", number, floor);
                _session.Run("DELETE FROM erased WHERE log = ?1 AND seq < ?2", Bytes(log), floor);
            }
        }

        if (isAnyNew)
        {
            _session.Run(
                "DELETE FROM entry WHERE NOT EXISTS "
                + "(SELECT 1 FROM change WHERE number BETWEEN first AND first + 4095)");
            _session.Run("DELETE FROM missing WHERE entity NOT IN (SELECT entity FROM change)");
        }
    }

    /// <summary>
    /// The changes of an entity after a position, in this node's order of delivery.
    /// </summary>
    public IReadOnlyCollection<EntityChange> Read(string entity, long after = 0) =>
    [
        .. _session.Rows(
            "SELECT number & 4095, entry, log, seq, time, seen, command, "
            + $"CASE WHEN length(events) <= {EntityChange.EventsKeptMax} THEN events END, "
            + "seen_at, mark FROM change "
            + "WHERE entity = ?1 AND number >= (?2 + 1) << 12 ORDER BY number",
            entity, after).Select(row => new EntityChange
            {
                Payload = row.GetInt32(0),
                Entry = Number(row, 1),
                Log = _logs[row.GetInt64(2)].Digest,
                Author = _logs[row.GetInt64(2)].Author,
                Seq = row.GetInt64(3),
                Time = row.GetInt64(4),
                Seen =
                [
                    .. MemoryMarshal.Cast<byte, UInt128>(row.GetFieldValue<byte[]>(5)),
                ],
                SeenAt = [.. MemoryMarshal.Cast<byte, SeenLog>(row.GetFieldValue<byte[]>(8))],
                CommandId = row.IsDBNull(6) ? null : row.GetString(6),
                Mark = CommandMark.Parse(row.IsDBNull(9) ? null : row.GetString(9)),
                Events = row.IsDBNull(7)
                    ? default(ReadOnlyMemory<byte>?)
                    : row.GetFieldValue<byte[]>(7),
            }),
    ];

    /// <summary>Where the events of a command are; null if only a checkpoint has them.</summary>
    public StoredCommand? FindCommand(string entity, string commandId) => _session
        .Rows(
            "SELECT log, seq, number & 4095, number >> 12 FROM change "
            + "WHERE entity = ?1 AND command = ?2 ORDER BY number DESC LIMIT 1",
            entity, commandId)
        .Select(row => new StoredCommand(
            new(_logs[row.GetInt64(0)].Digest, row.GetInt64(1), row.GetInt32(2), 0),
            row.GetInt64(3)))
        .FirstOrDefault();

    /// <summary>The events of a change that is not erased.</summary>
    public byte[] ReadEvents(EntityChange change) => (byte[])_session.Scalar(
        $"SELECT events FROM change WHERE number = {First} + ?2",
        Bytes(change.Entry), change.Payload)!;

    /// <summary>
    /// Removes the events of an entry whose payloads are erased, and remembers where it stood.
    /// Returns the entities whose state may change: they had some, or name the entry.
    /// </summary>
    public ImmutableArray<string> Erase(UInt128 entry, UInt128 log, long seq)
    {
        if (FindErased(entry) is not null)
        {
            return [];
        }

        ImmutableArray<string> changed =
        [
            .. _session.Rows(
                $"SELECT entity {OfEntry} UNION SELECT entity FROM missing WHERE entry = ?1",
                Bytes(entry)).Select(row => row.GetString(0)),
        ];
        changed.ToList().ForEach(RemoveSnapshot);
        _session.Run($"DELETE {OfEntry}", Bytes(entry));
        _session.Run("DELETE FROM missing WHERE entry = ?1", Bytes(entry));
        _session.Run("INSERT INTO erased VALUES (?1, ?2, ?3)", Bytes(entry), Bytes(log), seq);
        return changed;
    }

    /// <summary>Where an erased entry stood; null when the entry was not erased.</summary>
    public SeenLog? FindErased(UInt128 entry)
    {
        foreach (var row in _session.Rows(
            "SELECT log, seq FROM erased WHERE entry = ?1", Bytes(entry)))
        {
            return new(Number(row, 0), row.GetInt64(1));
        }

        return null;
    }

    public void Dispose() => _session.Dispose();

    private long NumberOf(EntityChange change)
    {
        if (!_numbers.TryGetValue(change.Log, out var number))
        {
            number = _session.RowId(
                "INSERT INTO log(digest, author) VALUES (?1, ?2)",
                Bytes(change.Log), change.Author.Key.ToArray());
            Know(number, change.Log, change.Author);
        }

        return number;
    }

    private void Know(long number, UInt128 digest, Did author) =>
        (_numbers[digest], _logs[number]) = (number, (digest, author));

    private static byte[] Bytes(UInt128 number) =>
        MemoryMarshal.AsBytes(MemoryMarshal.CreateSpan(ref number, 1)).ToArray();

    private static UInt128 Number(SqliteDataReader row, int column) =>
        MemoryMarshal.Read<UInt128>(row.GetFieldValue<byte[]>(column));
}

/// <summary>The first event of a command, and the position of its entry.</summary>
internal sealed record StoredCommand(EventId Id, long Position);
