namespace Gossip.Actors.Storage.Sqlite;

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
/// it after that. While the store is open it holds the same time of the epoch file. On Windows and
/// macOS the seal is a <see cref="FileStamp"/>, and a crash counts as a restore. Where the
/// system reports neither, every opening counts as a restore. A snapshot of a disk restores
/// these times too. One that was taken while the node ran looks like a loss of power, so both count
/// as a restore. Other snapshots, and a rollback without a reboot, are not detected.
/// </remarks>
internal sealed class CloneDetector(SqliteSession session, string file)
{
    private readonly EpochFile _epochs = new(Path.GetDirectoryName(file)!);

    /// <summary>State of the store's files before the first connection opens them.</summary>
    public sealed record Traces(bool HasWriteAheadLog, bool HasLostCommits, string Change)
    {
        /// <summary>Whether the node's key shows that it had a store before.</summary>
        public bool HasRunBefore { get; init; }

        /// <summary>The <see cref="FileStamp"/>, on a system that has one.</summary>
        public string? Stamp { get; init; }
    }

    public string EpochPath => _epochs.FilePath;

    /// <summary>Whether <see cref="Enter"/> found evidence, and not only a doubt.</summary>
    public bool ShowsLoss { get; private set; }

    /// <summary>Reads the traces. Call it before the first connection makes the file.</summary>
    public static Traces Look(string file) => new(
        WriteAheadLog.HasFrames(file),
        WriteAheadLog.HasLostCommits(file),
        FileIdentity.ChangeOf(file))
    {
        Stamp = FileStamp.Of(file),
    };

    /// <summary>
    /// Records this opening, and merges the tail in the same transaction. Returns why the store
    /// moved; null when it did not.
    /// </summary>
    public string? Enter(Traces found, TimeProvider time)
    {
        var identity = FileIdentity.Of(file);
        var loss = FindLoss(identity, found);
        var reason = loss ?? FindDoubt(identity, found);
        ShowsLoss = loss is not null;
        var epoch = EpochFile.Draw();
        session.Transact(() =>
        {
            // The positions to skip begin after those in the tail.
            if (!TailReplay.Recover(session))
            {
                (reason, ShowsLoss) = ("the record of its newest commits is damaged", true);
            }

            if (reason is not null)
            {
                StoreLoss.Assume(session, time);
            }

            session.SetMeta("epoch_before", Get("epoch"));
            session.SetMeta("epoch", epoch);
            session.SetMeta("epoch_file", null);
            session.SetMeta("closed", "no");
            session.SetMeta("device", identity.Device);
            session.SetMeta("inode", identity.Inode);
            session.SetMeta("machine", identity.Machine);
            session.SetMeta("boot", SystemServices.Current.BootId);
        });
        _epochs.Write(epoch);
        session.SetMeta("epoch_file", _epochs.Fingerprint);
        return reason is null ? null : StoreLoss.Describe(file, reason);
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
                epochs.Write(epoch, EpochFile.SealOf(file));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without a seal the next opening assumes that the file was changed.
        }
    }

    /// <summary>Looks for what an ordinary restart does not cause, on any system.</summary>
    private string? FindLoss(FileIdentity identity, Traces found)
    {
        var seen = _epochs.Read();
        if (found.HasLostCommits)
        {
            return "its write-ahead log is damaged, and commits are lost";
        }

        if (Get("epoch") is not { } epoch)
        {
            return seen is not null || found.HasRunBefore ? StoreLoss.IsEmpty : null;
        }

        var recorded = Recorded();
        return identity.HasOtherInodeThan(recorded) ? identity.DiffersFrom(recorded)
            : seen is null ? "the file gossip.epoch next to it is missing"
            : seen != epoch && seen != Get("epoch_before") ? "it was restored from an older copy"
            : Get("closed") != "yes" && !found.HasWriteAheadLog
                ? "its write-ahead log is missing, as after a restore or a repair"
            : null;
    }

    /// <summary>
    /// Looks for what a restore causes, but also a volume that is mounted again, or a container
    /// that sets the owner of its files at each start.
    /// </summary>
    private string? FindDoubt(FileIdentity identity, Traces found)
    {
        if (Get("epoch") is not { } epoch)
        {
            return null;
        }

        if (found.Stamp is { } stamp)
        {
            return Get("closed") == "yes"
                ? WhyChangedSinceClose(stamp)
                : "the node did not shut down cleanly, and this system does not show whether it "
                    + "was restored since";
        }

        var recorded = Recorded();
        return identity.DiffersFrom(recorded)
            ?? (found.Change.Length == 0 || recorded.Inode.Length == 0
                ? "this system does not show whether it was copied or restored"
            : Get("closed") == "yes" ? WhyChangedSinceClose(found.Change)
            : WhyChangedSinceCrash(isEpochWritten: _epochs.Read() == epoch));
    }

    private FileIdentity Recorded() => new(Get("device")!, Get("inode")!, Get("machine")!);

    private string? WhyChangedSinceClose(string current) =>
        _epochs.ReadSeal() is not { } seal ? "the record of its last shutdown is incomplete"
        : seal != current ? "it was restored or changed after the node shut down"
        : null;

    private string? WhyChangedSinceCrash(bool isEpochWritten) =>
        isEpochWritten && Get("epoch_file") is { } written && written != _epochs.Fingerprint
            ? "it was restored from a copy that was made while the node was running"
        : Get("boot") is { } boot && boot != SystemServices.Current.BootId
            ? "the machine stopped while the node was running, and a power failure cannot be "
                + "distinguished from a restored disk snapshot"
        : null;

    private string? Get(string key) => session.GetMeta(key);
}
