using System.Diagnostics;

namespace Gossip.Actors.Storage;

/// <summary>
/// Notices that a file of a running node was removed or replaced. The system lets a process write
/// to such a file without an error, although no later start can find what it wrote. The fault ends
/// when the original file is back. All members may be called from any thread.
/// </summary>
internal sealed class FileWatch
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Folder> _folders = new(StringComparer.Ordinal);
    private readonly List<WatchedFile> _open = [];
    private volatile string? _fault;
    private bool _isClosed;

    /// <summary>The result of the last check: the problem and what to do, or null.</summary>
    public string? Fault => _fault;

    public IStoreObserver? Observer { get; set; }

    /// <summary>Watches a file as it is now. A file that does not exist is not watched.</summary>
    public void Add(string path, FileRole role = FileRole.Kept)
    {
        if (WatchedFile.Of(path, role) is { } file)
        {
            Add(file, role);
        }
    }

    /// <summary>Watches a file by a rule of the caller's.</summary>
    public void Add(WatchedFile file, FileRole role = FileRole.Kept)
    {
        var folder = Path.GetDirectoryName(file.Path)!;
        lock (_gate)
        {
            _folders.TryAdd(folder, new(folder));
            _folders[folder].Files[file.Path] = file;
            if (role != FileRole.Kept)
            {
                _open.Add(file);
            }
        }
    }

    /// <summary>Stops watching a file. Call it before the node deletes or replaces it.</summary>
    public void Remove(string path)
    {
        lock (_gate)
        {
            _folders.GetValueOrDefault(Path.GetDirectoryName(path)!)?.Files.Remove(path);
            _open.RemoveAll(file => file.Path == path);
        }
    }

    /// <summary>
    /// Checks the files of folders in which a name has changed. Without a change this costs one
    /// system call for each folder.
    /// </summary>
    public string? CheckFolders() => Check(isThorough: false);

    /// <summary>Checks the files that commits write to, with one system call for each.</summary>
    public string? CheckOpenFiles()
    {
        lock (_gate)
        {
            return _open.TrueForAll(file => file.FindProblem() is null) ? null : CheckAll();
        }
    }

    /// <summary>Checks every file.</summary>
    public string? CheckAll() => Check(isThorough: true);

    /// <summary>
    /// Checks every file for the last time. Closing the store replaces and deletes files, which a
    /// late check by another thread would report as a fault.
    /// </summary>
    public string? Close()
    {
        lock (_gate)
        {
            CheckAll();
            _isClosed = true;
            return _fault;
        }
    }

    private string? Check(bool isThorough)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return _fault;
            }

            string? problem = null;
            foreach (var folder in _folders.Values)
            {
                problem ??= folder.FindProblem(isThorough);
            }

            var fault = problem is null
                ? null
                : $"{problem} while the node was running, so the node refuses all writes. Put the "
                    + "original file back, or restart the node. Entries that no peer holds may be "
                    + "lost.";
            if (fault != _fault)
            {
                _fault = fault;
                Observer?.NoteFileFault(fault);
            }

            return fault;
        }
    }

    private sealed class Folder(string path)
    {
        /// <summary>
        /// The system takes file times from a clock that ticks every 10 ms or faster. A second
        /// change within one tick leaves the same time, so a newer time proves nothing yet.
        /// </summary>
        private static readonly TimeSpan ClockTick = TimeSpan.FromMilliseconds(20);

        private string? _changed;
        private long _changeSeenAt;
        private bool _isVerified;

        public Dictionary<string, WatchedFile> Files { get; } = new(StringComparer.Ordinal);

        public string? FindProblem(bool isThorough)
        {
            // Unlike Directory.GetLastWriteTimeUtc, this cannot throw on the writer's thread.
            var changed = FileIdentity.ChangeOf(path) is { Length: > 0 } known ? known
                : new DirectoryInfo(path) is { Exists: true } info ? $"{info.LastWriteTimeUtc:O}"
                : "";
#pragma warning disable RS0030 // The timestamps of files follow the system's clock.
            if (changed != _changed)
            {
                (_changed, _changeSeenAt, _isVerified) = (changed, Stopwatch.GetTimestamp(), false);
            }

            if (_isVerified && !isThorough)
            {
                return null;
            }

            var isSettled = Stopwatch.GetElapsedTime(_changeSeenAt) > ClockTick;
#pragma warning restore RS0030
            var problem = Files.Values.Select(file => file.FindProblem())
                .FirstOrDefault(found => found is not null);
            _isVerified = isSettled && problem is null;
            return problem;
        }
    }
}
