using System.Collections.Immutable;

namespace Gossip.Actors.Api.Maintenance;

/// <summary>
/// The directory that a backup is restored into. It may be a mount point, which cannot be replaced,
/// so the files are unpacked into a folder inside it and then moved up. No node starts while that
/// folder exists. Disposing an unfinished target removes what was written.
/// </summary>
internal sealed class RestoreTarget : IDisposable
{
    private readonly DataDirectory _directory;
    private readonly ImmutableArray<string> _names;
    private readonly bool _isNew;
    private readonly List<string> _moved = [];
    private bool _isFinished;

    private RestoreTarget(DataDirectory directory, ImmutableArray<string> names, bool isNew) =>
        (_directory, _names, _isNew) = (directory, names, isNew);

    private string Folder => Path.Combine(_directory.Path, DataDirectory.RestoreFolder);

    private string[] Unpacked =>
        [.. _names.Select(name => Path.Combine(Folder, name)).Where(File.Exists)];

    /// <summary>Locks the directory, and creates it if it is missing.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="names">The files that a backup can contain. No others are moved or deleted.
    /// </param>
    /// <exception cref="GossipException">directory-not-empty, directory-in-use.</exception>
    public static RestoreTarget Open(string path, ImmutableArray<string> names)
    {
        var isNew = !Directory.Exists(path);
        if (!isNew && !new DirectoryInfo(path).EnumerateFileSystemInfos()
            .All(entry => IsIgnored(entry, names)))
        {
            throw new GossipException(
                "directory-not-empty",
                $"'{path}' is not empty. Choose another directory, or move its contents away.");
        }

        return new(DataDirectory.Lock(path), names, isNew);
    }

    /// <summary>Returns an empty folder to unpack into.</summary>
    public string Begin()
    {
        PrivateFile.CreateFolder(Folder);
        Array.ForEach(Unpacked, File.Delete);
        NativeFile.FlushFolder(_directory.Path);
        return Folder;
    }

    /// <summary>Moves the unpacked files into place, and lets a node start.</summary>
    public void Finish()
    {
        OwnerOnlyFiles.TryRestrictFolder(_directory.Path);
        foreach (var file in Unpacked)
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
                Array.ForEach(Unpacked, File.Delete);
                Directory.Delete(Folder);
            }
        }

        File.Delete(Path.Combine(_directory.Path, DataDirectory.LockFile));
        if (_isNew)
        {
            Directory.Delete(_directory.Path);
        }
    }

    /// <summary>
    /// Whether an entry is part of a new volume, or was left by an interrupted restore. A link is
    /// neither, and would lead the restore to files outside the directory.
    /// </summary>
    private static bool IsIgnored(FileSystemInfo entry, ImmutableArray<string> names) =>
        entry.LinkTarget is null && entry switch
        {
            DirectoryInfo { Name: "lost+found" } or FileInfo { Name: DataDirectory.LockFile } =>
                true,
            DirectoryInfo { Name: DataDirectory.RestoreFolder } folder => folder
                .EnumerateFileSystemInfos()
                .All(file => file is FileInfo && names.Contains(file.Name)),
            _ => false,
        };
}
