namespace Gossip.Actors.Storage;

/// <summary>
/// Ownership of a data directory, by a lock file that is held while this object lives. Two nodes in
/// one directory would write two histories of one log. The system frees the lock after a crash.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    public const string LockFile = "node.lock";

    /// <summary>The folder that exists until a backup is restored completely.</summary>
    internal const string RestoreFolder = "unfinished-restore";

    private readonly FileStream _lock;

    private DataDirectory(string path, FileStream held) => (Path, _lock) = (path, held);

    /// <summary>The full path.</summary>
    public string Path { get; }

    /// <summary>Returns the file that shows a node's own store in a directory, if there is one.
    /// </summary>
    public static string? FindStoreIn(string directory)
    {
        string[] marks = [SqliteStore.FileName, PostgresStore.EpochFileName];
        return Array.Find(marks, name => File.Exists(System.IO.Path.Combine(directory, name)));
    }

    /// <summary>
    /// Creates the directory for its owner alone when it is missing, and locks it.
    /// </summary>
    /// <exception cref="GossipException">directory-in-use, directory-unusable.</exception>
    public static DataDirectory Open(string path)
    {
        var directory = Lock(path);
        if (!Directory.Exists(System.IO.Path.Combine(directory.Path, RestoreFolder)))
        {
            return directory;
        }

        directory.Dispose();
        throw new GossipException(
            "directory-unusable",
            $"The restore of a backup into '{directory.Path}' was interrupted. Delete the contents "
            + "of that directory, and restore the backup again.");
    }

    /// <summary>As <see cref="Open"/>, but also for an unfinished restore.</summary>
    internal static DataDirectory Lock(string path)
    {
        path = System.IO.Path.GetFullPath(path);
        try
        {
            PrivateFile.CreateFolder(path);
            return new(path, new FileStream(
                System.IO.Path.Combine(path, LockFile),
                FileMode.OpenOrCreate,
                FileAccess.ReadWrite,
                FileShare.None));
        }
        catch (IOException e) when (FileErrors.Current.IsLocked(e))
        {
            throw new GossipException(
                "directory-in-use",
                $"Another node is running in '{path}' and holds {LockFile}. Stop it, or give this "
                + "node its own data directory.",
                e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GossipException(
                "directory-unusable",
                $"The data directory '{path}' cannot be created or written: "
                + PrivateFile.Explain(e, "Check its owner, its permissions and that its disk is "
                    + "mounted for writing"),
                e);
        }
    }

    /// <summary>
    /// Whether a node holds the lock. Do not poll this, because a node cannot take the lock during
    /// the call.
    /// </summary>
    internal static bool IsInUse(string path)
    {
        try
        {
            File.OpenHandle(System.IO.Path.Combine(path, LockFile)).Dispose();
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is IOException failure && FileErrors.Current.IsLocked(failure);
        }
    }

    public void Dispose() => _lock.Dispose();
}
