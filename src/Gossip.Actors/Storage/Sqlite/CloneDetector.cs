namespace Gossip.Actors.Storage;

/// <summary>
/// Detects that the store's file was copied, restored or changed since this node closed it. Such a
/// store would number new entries like entries that peers already have, so its own incarnations are
/// cleared and the node begins new ones. A false alarm costs an incarnation; a missed copy costs a
/// fork.
/// </summary>
/// <remarks>
/// Each opening and each closing draws an epoch. Opening writes it into the store, beside the one
/// before, and then into the file: a crash between leaves the file at the one before, which the
/// store still knows. Closing writes the file first: a crash between raises a false alarm. The
/// other orders would let a copy taken meanwhile pass. Nothing is written to the store in an epoch
/// before both know it. Once the store is closed the epoch file is sealed with the time at which
/// the system last changed the store's file: restoring an old directory, however exactly, changes
/// it after that. Not detected are a virtual machine's snapshot, which restores the system's times
/// too, and the copy of a store that was not closed, put back in place.
/// </remarks>
internal sealed class CloneDetector(SqlSession session, string file)
{
    private readonly EpochFile _epochs = new(Path.GetDirectoryName(file)!);

    /// <summary>State of the store's files before the first connection opens them.</summary>
    public sealed record Traces(bool HasWriteAheadLog, bool HasLostCommits, string Change);

    /// <summary>Reads the traces. Call it before the first connection makes the file.</summary>
    public static Traces Look(string file) => new(
        new FileInfo(file + "-wal") is { Exists: true, Length: > 0 },
        WriteAheadLog.HasLostCommits(file),
        FileIdentity.ChangeOf(file));

    /// <summary>Records this opening. Returns why the store moved; null when it did not.</summary>
    public string? Enter(Traces found)
    {
        var identity = FileIdentity.Of(file);
        var reason = WhyMoved(identity, found);
        var epoch = EpochFile.Draw();
        session.Transact(() =>
        {
            if (reason is not null)
            {
                session.Run(SqlTopicCache.EndIncarnations);
            }

            session.SetMeta("epoch_before", Get("epoch"));
            session.SetMeta("epoch", epoch);
            session.SetMeta("closed", "no");
            session.SetMeta("device", identity.Device);
            session.SetMeta("inode", identity.Inode);
            session.SetMeta("machine", identity.Machine);
        });
        _epochs.Write(epoch);
        return reason;
    }

    public void Leave()
    {
        var epoch = EpochFile.Draw();
        _epochs.Write(epoch);
        session.Transact(() =>
        {
            session.SetMeta("epoch_before", epoch);
            session.SetMeta("epoch", epoch);
            session.SetMeta("closed", "yes");
        });
    }

    /// <summary>Seals the epoch file. Call it after the last connection is closed.</summary>
    public static void Seal(string file)
    {
        var epochs = new EpochFile(Path.GetDirectoryName(file)!);
        try
        {
            if (epochs.Read() is { } epoch)
            {
                epochs.Write(epoch, FileIdentity.ChangeOf(file));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without a seal the next opening cannot tell whether the file changed since.
        }
    }

    private string? WhyMoved(FileIdentity identity, Traces found)
    {
        if (Get("epoch") is not { } epoch)
        {
            return null;
        }

        var recorded = new FileIdentity(Get("device")!, Get("inode")!, Get("machine")!);
        var seen = _epochs.Read();
        var why = identity.DiffersFrom(recorded)
            ?? (found.HasLostCommits ? "its write-ahead log is damaged, and commits are lost"
            : seen is null ? "the file gossip.epoch beside it is gone"
            : seen != epoch && seen != Get("epoch_before") ? "it was restored from an older copy"
            : Get("closed") == "no" && !found.HasWriteAheadLog
                ? "its write-ahead log is gone: it was restored or repaired"
            : Get("closed") == "yes" && _epochs.ReadSeal() is { } seal && seal != found.Change
                ? "it was put back, or changed, since it was closed"
            : null);
        return why is null ? null : $"'{file}' moved: {why}. Own logs begin anew.";
    }

    private string? Get(string key) => session.GetMeta(key);
}
