namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Keeps a database and its folder of <see cref="PayloadFiles"/> a pair. Beside another database,
/// or an older copy, the folder would lose all that this one does not name; without its folder a
/// database would claim entries that it lacks.
/// </summary>
/// <remarks>
/// Each opening draws an epoch, and writes it into the database, then into the folder. The database
/// also keeps the one that it found in the folder, for a crash between the two.
/// </remarks>
internal sealed class PayloadFolder(SqliteSession session, string database)
{
    private const string Epoch = "payloads_epoch";
    private const string EpochBefore = "payloads_epoch_before";

    /// <summary>Entries that need the folder; one that a peer has mended lies in its row.</summary>
    private const string InFiles =
        "SELECT 1 FROM extents CROSS JOIN entries USING(log, seq) WHERE length(payloads) = 0";

    private readonly EpochFile _file = new(SegmentFile.FolderOf(database), "epoch");

    public string Path => SegmentFile.FolderOf(database);

    public string EpochPath => _file.FilePath;

    /// <summary>Records an opening for writing.</summary>
    /// <exception cref="StoreException">The two do not belong together.</exception>
    public void Enter()
    {
        var found = _file.Read();
        var isOurs = found is not null
            && (found == session.GetMeta(Epoch) || found == session.GetMeta(EpochBefore));
        if (!isOurs && Mismatch() is { } advice)
        {
            throw new StoreException(StoreFault.Corrupt, advice);
        }

        session.Transact(() =>
        {
            session.SetMeta(EpochBefore, isOurs ? found : null);
            session.SetMeta(Epoch, EpochFile.Draw());
        });
        if (isOurs)
        {
            Create();
        }
    }

    /// <summary>Makes the folder with this epoch, durably. Call it before a file is made.</summary>
    public void Create()
    {
        if (session.GetMeta(Epoch) is { } epoch && _file.Read() != epoch)
        {
            PrivateFile.CreateFolder(Path);
            _file.Write(epoch);
            NativeFile.FlushFolder(System.IO.Path.GetDirectoryName(Path)!);
        }
    }

    /// <summary>Makes the session's database one that no folder belongs to.</summary>
    public void Leave()
    {
        session.SetMeta(Epoch, null);
        session.SetMeta(EpochBefore, null);
    }

    /// <summary>Advice on a folder that is not ours; null when nothing is at stake.</summary>
    private string? Mismatch() =>
        SqliteSchema.HasExtents(session) && session.Scalar(InFiles) is not null
            ? $"'{database}' keeps large messages in '{Path}', which is missing or belongs to "
                + "another copy. Restore the matching folder, or run 'gossip store repair'."
        : SegmentFile.AllIn(Path).Any()
            ? $"'{Path}' holds messages of a store other than '{database}', or of a newer copy of "
                + "it. Put that store back. After a restore or a repair, move the folder away "
                + "instead."
        : null;
}
