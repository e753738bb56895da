using System.Formats.Tar;
using System.IO.Compression;

namespace Gossip.Tests.Releases;

/// <summary>An unpacked copy of an archive that a release wrote; see tests/Releases/ReleaseWriter.
/// </summary>
internal sealed class ReleaseArchive : IDisposable
{
    /// <param name="name">The commit and the archive, such as "50a6274/sqlite".</param>
    public ReleaseArchive(string name)
    {
        using var packed = File.OpenRead(PathOf($"{name}.tar.gz"));
        using var archive = new GZipStream(packed, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, Folder, overwriteFiles: false);
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("gossip-test-").FullName;

    /// <summary>Returns what a release read back from the store that it wrote.</summary>
    public static string[] ReportOf(string name) => File.ReadAllLines(PathOf($"{name}.txt"));

    public string FileOf(string name) => Path.Combine(Folder, name);

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private static string PathOf(string file) =>
        Path.Combine(SourceTree.Root, "tests/Gossip.Tests/Releases", file);
}
