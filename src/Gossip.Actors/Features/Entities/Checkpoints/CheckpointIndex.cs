using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// The tables of an <see cref="EntityIndex"/> with the checkpoint that counts, those that are
/// still arriving, and those that it does not replace.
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
    private readonly SegmentLength _segmentLength;
    private readonly Progress _progress;

    public CheckpointIndex(SqliteSession session, SegmentLength segmentLength)
    {
        _session = session;
        _segmentLength = segmentLength;
        _progress = session.Scalar("SELECT data FROM progress") is byte[] saved
            ? EntityJson.Read<Progress>(saved)!
            : new();
    }

    public Checkpoint Current => _progress.Current;

    /// <summary>Call <see cref="Review"/> after it has changed.</summary>
    public CheckpointStanding Standing { get; set; } = CheckpointStanding.Unknown;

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
        : Choice.Release(Current, Period.Released);

    /// <inheritdoc cref="CheckpointChoice.IsIncomplete"/>
    public bool IsIncomplete => Choice.IsIncomplete(Current);

    /// <inheritdoc cref="CheckpointChoice.ToMerge"/>
    public Frontier? ToMerge => Choice.ToMerge(Current);

    /// <summary>
    /// Slots that new nodes get neither as entries nor in a checkpoint, although this node knows
    /// them; null if there are none.
    /// </summary>
    public Frontier? ToVouchFor =>
        IsErased || !Current.Frontier.Contains(_progress.Vouched) ? _progress.Vouched : null;

    private CheckpointChoice Choice => new(
        _progress.Complete.Values, Read, Standing, _segmentLength);

    public void NoteRead(UInt128 log, Entry entry)
    {
        Read = Read.Add(log, entry.Header.Seq);
        _progress.BytesSince += entry.Size;
    }

    /// <summary>Whether the slot before this entry was not read.</summary>
    public bool FollowsGap(Entry entry) => entry.Dot is var (log, seq)
        && seq > 1 && !Read.Contains(EventId.LogOf(log), seq - 1);

    /// <summary>Notes that the removed entries before this one had no events of the class.
    /// </summary>
    public void NoteEmptyBefore(Entry entry)
    {
        var empty = Frontier.UpTo([new(EventId.LogOf(entry.Header.Log), entry.Header.Seq - 1)]);
        (Read, _progress.Vouched) = (Read.Union(empty), _progress.Vouched.Union(empty));
    }

    /// <summary>Whether a checkpoint would let retention remove twice what it takes.</summary>
    public bool IsWorthwhile(Frontier next) => _progress.BytesSince >= 2 * Current.Bytes
        && next.Logs.Keys.Any(log =>
            _segmentLength.FloorAt(next.HeadOf(log))
                > _segmentLength.FloorAt(Current.Frontier.HeadOf(log)));

    /// <summary>
    /// Whether a checkpoint would add the end of a log that was cut. A node that deleted this log
    /// under a withdrawn checkpoint is never delivered its events again, so it needs a new one.
    /// </summary>
    public bool CoversNewCut(Frontier next) => Standing.MayHaveWithdrawn && Standing.Cuts
        .Select(cut => new SeenLog(cut.Key, cut.Value.Seq - 1))
        .Any(last => next.Contains(last) && !Current.Frontier.Contains(last));

    public void BeginPeriod(long now, long position) => _progress.Period = new(
        now, position, Read.Union(Current.Frontier), Current.Frontier, Period.Checkpointed);

    public Checkpoint? FindManifest(long id) => _progress.Manifests.GetValueOrDefault(id);

    /// <summary>Adds a manifest or a part. Call <see cref="Review"/> afterwards.</summary>
    public void Add(CheckpointPayload payload, Entry entry, bool isWithdrawn)
    {
        var id = isWithdrawn ? -payload.Id : payload.Id;
        var parts = 0;
        if (payload.Entity is { } entity)
        {
            parts = _session.Change(
                "INSERT OR IGNORE INTO part VALUES (?1, ?2, ?3)", id, entity, payload.Payload.Data);
        }
        else if (payload.ReadManifest() is { } manifest)
        {
            _progress.Manifests.TryAdd(id, manifest with { Id = id });
        }

        _session.Run("INSERT OR IGNORE INTO source VALUES (?1, ?2)", entry.Id.Hash.ToArray(), id);
        var arrived = _progress.Arrived[id] = _progress.Arrived.GetValueOrDefault(id) + parts;
        if (FindManifest(id) is { } whole && whole.Parts == arrived)
        {
            _progress.Complete.TryAdd(id, new(whole, CheckpointSource.Of(entry.Dot)));
        }
    }

    /// <summary>Chooses the current checkpoint; returns true if it has changed.</summary>
    public bool Review()
    {
        if (!Current.IsWithdrawn && _progress.Complete.Count == (Current.Id == 0 ? 0 : 1))
        {
            return false;
        }

        var chosen = Choice.Choose();
        var isNew = chosen.Id != Current.Id;
        if (isNew)
        {
            Disputed = chosen.StateVersion > Disputed?.StateVersion ? null : Disputed;
            (_progress.Current, _progress.BytesSince) = (chosen, 0);
        }

        // A withdrawn checkpoint replaces none: entries that are still to be read may end its use.
        _progress.Arrived.Keys
            .Where(id => chosen.Id > 0 && (FindManifest(id) is { } other
                ? Standing.Replaces(chosen, other)
                : id < chosen.Id))
            .ToList().ForEach(Remove);
        return isNew;
    }

    /// <summary>The part of an entity in the current one; null when it had no events.</summary>
    public byte[]? FindPart(string entity) => Current.Parts == 0 ? null : (byte[]?)_session.Scalar(
        "SELECT data FROM part WHERE checkpoint = ?1 AND entity = ?2", Current.Id, entity);

    /// <summary>Its parts stay until the next checkpoint: their events may be gone.</summary>
    public void NoteErased(EntryId entry) => _progress.Erased.UnionWith(_session
        .Rows("SELECT checkpoint FROM source WHERE entry = ?1", entry.Hash.ToArray())
        .Select(row => row.GetInt64(0)));

    public void Save() =>
        _session.Run("INSERT OR REPLACE INTO progress VALUES (1, ?1)", EntityJson.Write(_progress));

    private void Remove(long id)
    {
        _progress.Manifests.Remove(id);
        _progress.Arrived.Remove(id);
        _progress.Complete.Remove(id);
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

        public Dictionary<long, CompleteCheckpoint> Complete { get; init; } = [];

        public HashSet<long> Erased { get; init; } = [];

        /// <summary>Of the entries that came after the current checkpoint.</summary>
        public long BytesSince { get; set; }

        public SettlingPeriod Period { get; set; } = SettlingPeriod.None;

        public Dispute? Disputed { get; set; }

        /// <summary>Beginnings of logs that were removed before the class had events.</summary>
        public Frontier Vouched { get; set; } = Frontier.Empty;

        public Frontier Read { get; set; } = Frontier.Empty;
    }
}
