using Gossip.Actors.Storage;

namespace Gossip.Actors;

/// <summary>
/// The directory that a backup is restored into. It may be a mount point, which cannot be replaced,
/// so the files are unpacked into a folder inside it and then moved up. No node starts while that
/// folder exists. Disposing an unfinished target removes what was written.
/// </summary>
internal sealed class RestoreTarget : IDisposable
{
    /// <summary>What may be in a directory that counts as empty. A new volume has the first.
    /// </summary>
    private static readonly string[] Ignored =
        ["lost+found", DataDirectory.LockFile, DataDirectory.RestoreFolder];

    private readonly DataDirectory _directory;
    private readonly bool _isNew;
    private readonly List<string> _moved = [];
    private bool _isFinished;

    private RestoreTarget(DataDirectory directory, bool isNew) =>
        (_directory, _isNew) = (directory, isNew);

    private string Folder => Path.Combine(_directory.Path, DataDirectory.RestoreFolder);

    /// <summary>Locks the directory, and creates it if it is missing.</summary>
    /// <exception cref="GossipException">directory-not-empty, directory-in-use.</exception>
    public static RestoreTarget Open(string path)
    {
        var isNew = !Directory.Exists(path);
        if (!isNew && Directory.EnumerateFileSystemEntries(path)
            .Any(entry => !Ignored.Contains(Path.GetFileName(entry))))
        {
            throw new GossipException(
                "directory-not-empty",
                $"'{path}' is not empty. Choose another directory, or move its contents away.");
        }

        return new(DataDirectory.Lock(path), isNew);
    }

    /// <summary>Returns an empty folder to unpack into.</summary>
    public string Begin()
    {
        PrivateFile.CreateFolder(Folder);
        Array.ForEach(Directory.GetFiles(Folder), File.Delete);
        NativeFile.FlushFolder(_directory.Path);
        return Folder;
    }

    /// <summary>Moves the unpacked files into place, and lets a node start.</summary>
    public void Finish()
    {
        OwnerOnlyFiles.TryRestrictFolder(_directory.Path);
        foreach (var file in Directory.GetFiles(Folder))
        {
            var target = Path.Combine(_directory.Path, Path.GetFileName(file));
            File.Move(file, target);
            _moved.Add(target);
        }

        NativeFile.FlushFolder(_directory.Path);
        Directory.Delete(Folder);
        NativeFile.FlushFolder(_directory.Path);
        _isFinished = true;
    }

    public void Dispose()
    {
        using (_directory)
        {
            if (_isFinished)
            {
                return;
            }

            _moved.ForEach(File.Delete);
            if (Directory.Exists(Folder))
            {
                Directory.Delete(Folder, recursive: true);
            }
        }

        File.Delete(Path.Combine(_directory.Path, DataDirectory.LockFile));
        if (_isNew)
        {
            Directory.Delete(_directory.Path);
        }
    }
}
