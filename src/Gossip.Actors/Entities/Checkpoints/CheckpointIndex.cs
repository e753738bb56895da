using Gossip.Actors.Entities.History;
using Gossip.Actors.Entities.Runtime;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Entities.Checkpoints;

/// <summary>
/// The tables of an <see cref="EntityIndex"/> with the checkpoint that counts, and those that are
/// still arriving.
/// </summary>
internal sealed class CheckpointIndex
{
    public const string Schema = """
        CREATE TABLE progress(one INTEGER PRIMARY KEY, data BLOB NOT NULL);
        CREATE TABLE part(
          checkpoint INTEGER NOT NULL, entity TEXT NOT NULL, data BLOB NOT NULL,
          PRIMARY KEY(checkpoint, entity)) WITHOUT ROWID;
        CREATE TABLE source(
          entry BLOB NOT NULL, checkpoint INTEGER NOT NULL,
          PRIMARY KEY(entry, checkpoint)) WITHOUT ROWID;
        """;

    public static readonly string[] Tables = ["progress", "part", "source"];

    private readonly SqliteSession _session;
    private readonly Progress _progress;

    public CheckpointIndex(SqliteSession session)
    {
        _session = session;
        _progress = session.Scalar("SELECT data FROM progress") is byte[] saved
            ? EntityJson.Read<Progress>(saved)!
            : new();
    }

    public Checkpoint Current => _progress.Current;

    /// <summary>The slots whose events the index has.</summary>
    public Frontier Read
    {
        get => _progress.Read;
        set => _progress.Read = value;
    }

    public SettlingPeriod Period => _progress.Period;

    /// <summary>Whether an entry of the current one was erased: new nodes cannot get it.</summary>
    public bool IsErased => _progress.Erased.Contains(Current.Id);

    /// <summary>
    /// An entity whose state in a checkpoint was not what its events give here, and the
    /// state version of that; null: none. A checkpoint of a higher version ends it.
    /// </summary>
    public Dispute? Disputed
    {
        get => _progress.Disputed;
        set => _progress.Disputed = value;
    }

    /// <summary>What retention may remove now.</summary>
    public Frontier Released => IsErased || Disputed is not null
        ? Frontier.Empty
        : Period.Released.Intersect(Current.Frontier);

    public void NoteRead(UInt128 log, Entry entry)
    {
        Read = Read.Add(log, entry.Header.Seq);
        _progress.BytesSince += entry.Size;
    }

    /// <summary>Whether a checkpoint would let retention remove twice what it takes.</summary>
    public bool IsWorthwhile(Frontier next) => _progress.BytesSince >= 2 * Current.Bytes
        && next.Logs.Keys.Any(log =>
            Segment.FloorAt(next.HeadOf(log)) > Segment.FloorAt(Current.Frontier.HeadOf(log)));

    public void BeginPeriod(long now, long position) => _progress.Period = new(
        now, position, Read.Union(Current.Frontier), Current.Frontier, Period.Checkpointed);

    public Checkpoint? FindManifest(long id) => _progress.Manifests.GetValueOrDefault(id);

    public void AddManifest(Checkpoint manifest, EntryId entry)
    {
        _progress.Manifests.TryAdd(manifest.Id, manifest);
        Arrive(manifest.Id, 0, entry);
    }

    public void AddPart(long id, string entity, ReadOnlyMemory<byte> data, EntryId entry) => Arrive(
        id, _session.Change("INSERT OR IGNORE INTO part VALUES (?1, ?2, ?3)", id, entity, data),
        entry);

    /// <summary>The part of an entity in the current one; null when it had no events.</summary>
    public byte[]? FindPart(string entity) => Current.Parts == 0 ? null : (byte[]?)_session.Scalar(
        "SELECT data FROM part WHERE checkpoint = ?1 AND entity = ?2", Current.Id, entity);

    /// <summary>Its parts stay until the next checkpoint: their events may be gone.</summary>
    public void NoteErased(EntryId entry) => _progress.Erased.UnionWith(_session
        .Rows("SELECT checkpoint FROM source WHERE entry = ?1", entry.Hash.ToArray())
        .Select(row => row.GetInt64(0)));

    public void Save() =>
        _session.Run("INSERT OR REPLACE INTO progress VALUES (1, ?1)", EntityJson.Write(_progress));

    private void Arrive(long id, int parts, EntryId entry)
    {
        _session.Run("INSERT OR IGNORE INTO source VALUES (?1, ?2)", entry.Hash.ToArray(), id);
        var arrived = _progress.Arrived[id] = _progress.Arrived.GetValueOrDefault(id) + parts;
        if (FindManifest(id) is { } whole && whole.Parts == arrived && whole.Outranks(Current))
        {
            Disputed = whole.StateVersion > Disputed?.StateVersion ? null : Disputed;
            (_progress.Current, _progress.BytesSince) = (whole, 0);
            _progress.Arrived.Keys
                .Where(old => FindManifest(old) is { } known ? whole.Outranks(known) : old < id)
                .ToList().ForEach(Remove);
        }
    }

    private void Remove(long id)
    {
        _progress.Manifests.Remove(id);
        _progress.Arrived.Remove(id);
        _progress.Erased.Remove(id);
        _session.Run("DELETE FROM part WHERE checkpoint = ?1", id);
        _session.Run("DELETE FROM source WHERE checkpoint = ?1", id);
    }

    /// <summary>What is kept in memory, and written as one row with each commit.</summary>
    private sealed class Progress
    {
        public Checkpoint Current { get; set; } = Checkpoint.None;

        public Dictionary<long, Checkpoint> Manifests { get; init; } = [];

        /// <summary>Number of parts of each checkpoint that are here.</summary>
        public Dictionary<long, long> Arrived { get; init; } = [];

        public HashSet<long> Erased { get; init; } = [];

        /// <summary>Of the entries that came after the current checkpoint.</summary>
        public long BytesSince { get; set; }

        public SettlingPeriod Period { get; set; } = SettlingPeriod.None;

        public Dispute? Disputed { get; set; }

        public Frontier Read { get; set; } = Frontier.Empty;
    }
}
