using System.Buffers;
using System.Collections.Immutable;
using System.IO.Compression;
using System.Security.Cryptography;
using Gossip.Actors.Features.TopicActors;
using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Api.Maintenance;

/// <summary>
/// Copies a data directory into one file, also while its node runs, and back. The file is a ZIP
/// archive of the databases, the node's key and the addresses of its peers, with their SHA-256
/// hashes and a format version. Only its owner may read it: it holds the key.
/// </summary>
internal static class GossipBackup
{
    /// <summary>Hashes of the other files, as <c>sha256sum --check</c> reads them.</summary>
    private const string Hashes = "SHA256SUMS";

    /// <summary>
    /// Topic actors' state comes first: copied after the entries, it could be ahead of them.
    /// </summary>
    private static readonly ImmutableArray<string> Databases =
        [ActorPersistence.FileName, SqliteStore.FileName];

    private static readonly ImmutableArray<string> OtherFiles = [KeyFile.Name, KnownPeersFile.Name];

    private static readonly ImmutableArray<string> AllFiles = [.. Databases, .. OtherFiles];

    /// <summary>Writes a backup.</summary>
    /// <param name="dataDirectory">The data directory of a node, which may run.</param>
    /// <param name="file">A file that does not exist yet.</param>
    /// <param name="progress">Takes lines for people.</param>
    /// <param name="stop">Ends it, and leaves no file.</param>
    /// <exception cref="GossipException">store-missing, file-exists.</exception>
    /// <exception cref="IOException">A file cannot be read or written, or is damaged.</exception>
    public static void Write(
        string dataDirectory, string file, IProgress<string>? progress,
        CancellationToken stop = default)
    {
        GossipStoreFile.In(dataDirectory);
        if (File.Exists(file))
        {
            throw new GossipException(
                "file-exists",
                $"'{file}' already exists. Choose another file name, or delete the file.");
        }

        var (unfinished, copy) = (file + ".new", file + ".copy");
        try
        {
            using (var target = Create(unfinished))
            {
                using (var archive = new ZipArchive(target, ZipArchiveMode.Create, leaveOpen: true))
                {
                    Write(archive, dataDirectory, copy, progress, stop);
                }

                Flush(target);
            }

            File.Move(unfinished, file);
        }
        catch (SqliteException e)
        {
            throw new SqliteDatabase(dataDirectory).Map(e);
        }
        finally
        {
            File.Delete(copy);
            File.Delete(unfinished);
        }
    }

    /// <summary>
    /// Makes a data directory of a backup. The node that starts in it has the identity and the
    /// entries of the one that was saved, and writes its own in a new log.
    /// </summary>
    /// <param name="file">A backup.</param>
    /// <param name="dataDirectory">A new or empty directory, which may be a mount point.</param>
    /// <param name="progress">Takes lines for people.</param>
    /// <param name="stop">Ends it, and removes what it has written.</param>
    /// <exception cref="GossipException">
    /// directory-not-empty, directory-in-use, directory-unusable, backup-damaged, backup-newer.
    /// </exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public static void Restore(
        string file, string dataDirectory, IProgress<string>? progress,
        CancellationToken stop = default)
    {
        dataDirectory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory));
        using var target = RestoreTarget.Open(dataDirectory, AllFiles);
        try
        {
            Extract(file, target.Begin(), progress, stop);
            target.Finish();
        }
        catch (InvalidDataException e)
        {
            throw new GossipException(
                "backup-damaged",
                $"'{file}' is damaged or is not a complete backup: {e.Message}", e);
        }
    }

    private static void Write(
        ZipArchive archive, string directory, string copy, IProgress<string>? progress,
        CancellationToken stop)
    {
        var format = BackupFormat.ToBytes();
        using (var entry = archive.CreateEntry(BackupFormat.FileName).Open())
        {
            entry.Write(format);
        }

        List<string> hashes = [Line(SHA256.HashData(format), BackupFormat.FileName)];
        foreach (var name in Databases.Where(name => File.Exists(Path.Combine(directory, name))))
        {
            Create(copy).Dispose();
            SqliteCopy.Write(
                Path.Combine(directory, name), copy, Share($"{name}: copied", progress), stop);
            hashes.Add(Add(archive, name, copy, progress, stop));
            File.Delete(copy);
        }

        foreach (var name in OtherFiles.Where(name => File.Exists(Path.Combine(directory, name))))
        {
            hashes.Add(Add(archive, name, Path.Combine(directory, name), progress, stop));
        }

        using var sums = new StreamWriter(archive.CreateEntry(Hashes).Open());
        hashes.ForEach(line => sums.Write(line + '\n'));
    }

    private static string Add(
        ZipArchive archive, string name, string file, IProgress<string>? progress,
        CancellationToken stop)
    {
        using var source = File.OpenRead(file);
        using var target = archive.CreateEntry(name, CompressionLevel.Fastest).Open();
        return Line(Copy(source, target, source.Length, Share($"{name}: packed", progress), stop),
            name);
    }

    private static void Extract(
        string file, string directory, IProgress<string>? progress, CancellationToken stop)
    {
        using var archive = ZipFile.OpenRead(file);
        BackupFormat.Check(archive, file);
        using var sums = new StreamReader(Find(archive, Hashes).Open());
        var expected = sums.ReadToEnd().Split('\n').ToHashSet();
        _ = Find(archive, SqliteStore.FileName);
        foreach (var name in AllFiles)
        {
            if (archive.GetEntry(name) is null
                && !expected.Any(line => line.EndsWith($" {name}", StringComparison.Ordinal)))
            {
                continue;
            }

            var entry = Find(archive, name);
            using var source = entry.Open();
            using var target = Create(Path.Combine(directory, name));
            var share = Share($"{name}: restored", progress);
            var hash = Copy(source, target, entry.Length, share, stop);
            Flush(target);
            if (!expected.Contains(Line(hash, name)))
            {
                throw new InvalidDataException($"{name} does not match its hash in {Hashes}.");
            }
        }
    }

    private static ZipArchiveEntry Find(ZipArchive archive, string name) => archive.GetEntry(name)
        ?? throw new InvalidDataException($"{name} is missing.");

    /// <summary>Copies a stream, and returns the SHA-256 of its bytes.</summary>
    private static byte[] Copy(
        Stream source, Stream target, long length, IProgress<double>? progress,
        CancellationToken stop)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = ArrayPool<byte>.Shared.Rent(1 << 20);
        try
        {
            long copied = 0;
            while (source.Read(buffer) is > 0 and var read)
            {
                stop.ThrowIfCancellationRequested();
                hash.AppendData(buffer, 0, read);
                target.Write(buffer, 0, read);
                progress?.Report((double)(copied += read) / length);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        return hash.GetHashAndReset();
    }

    private static void Flush(FileStream file)
    {
        file.Flush();
        NativeFile.Flush(file.SafeFileHandle, file.Name);
    }

    private static string Line(byte[] hash, string name) =>
        $"{Convert.ToHexStringLower(hash)}  {name}";

    private static ShareOf? Share(string what, IProgress<string>? progress) =>
        progress is null ? null : new(what, progress);

    /// <summary>An existing file may be a link, or be readable by others, so it is not reused.
    /// </summary>
    private static FileStream Create(string path)
    {
        File.Delete(path);
        return OwnerOnlyFiles.Create(path, FileMode.CreateNew);
    }

    private sealed class ShareOf(string what, IProgress<string> progress) : IProgress<double>
    {
        public void Report(double value) => progress.Report($"{what} {value:P0}");
    }
}
