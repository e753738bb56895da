using System.Diagnostics.CodeAnalysis;
using Gossip.Actors.Platform.Files;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>A real directory that can be full or slow, and be replaced by an image.</summary>
internal sealed class Disk(string directory)
{
    private readonly Dictionary<(string Path, string Actual), string> _imageAttributes = [];
    private bool _wasEmptied;

    public string Path => directory;

    /// <summary>The disk that has its store, which is another one for a seat.</summary>
    [AllowNull]
    public Disk Tables { get => field ?? this; init; }

    public WriteCache Cache { get; } = new();

    /// <summary>Increases whenever the content is replaced.</summary>
    public int Generation { get; private set; }

    /// <summary>The number of faults that keep the disk full.</summary>
    public int Fillers { get; set; }

    /// <summary>All writes fail, as they do on a full copy-on-write file system.</summary>
    public bool IsFull => Fillers > 0;

    /// <summary>The longest time that a commit takes in addition to the usual one.</summary>
    public TimeSpan Slowness { get; set; }

    public bool Contains(string? path) =>
        path?.StartsWith(directory + '/', StringComparison.Ordinal) == true;

    /// <summary>Some file systems would give a new disk the inodes of the old one.</summary>
    public string MapAttribute(string path, string actual) =>
        _imageAttributes.GetValueOrDefault((path, actual), $"{Generation}/{actual}");

    /// <summary>Copies all files at one instant, with what identifies them.</summary>
    public IReadOnlyList<ImageFile> CreateImage() =>
    [
        .. from path in ListFiles()
           where !path.EndsWith(DataDirectory.LockFile, StringComparison.Ordinal)
           select new ImageFile(
               System.IO.Path.GetRelativePath(directory, path),
               File.ReadAllBytes(path),
               MapAttribute(path, FileIdentity.Of(path).Inode),
               MapAttribute(path, FileIdentity.ChangeOf(path))),
    ];

    /// <summary>Replaces the content. No process may be running on the disk.</summary>
    public void Load(IEnumerable<ImageFile> image)
    {
        Generation++;
        _imageAttributes.Clear();
        Cache.Clear();
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }

        foreach (var file in image)
        {
            var path = System.IO.Path.Combine(directory, file.Name);
            PrivateFile.CreateFolder(System.IO.Path.GetDirectoryName(path)!);
            using (var stream = OwnerOnlyFiles.Create(path, FileMode.CreateNew))
            {
                stream.Write(file.Content);
            }

            _imageAttributes[(path, FileIdentity.Of(path).Inode)] = file.Inode;
            _imageAttributes[(path, FileIdentity.ChangeOf(path))] = file.Change;
        }

        // After a replacement, an image can bring the former node back.
        _wasEmptied |= ListFiles() is [];
        if (_wasEmptied)
        {
            Cache.BeginNewNode();
        }
    }

    private string[] ListFiles() => Directory.Exists(directory)
        ? Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
        : [];

    public sealed record ImageFile(string Name, byte[] Content, string Inode, string Change);
}
