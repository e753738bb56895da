using System.Globalization;
using System.IO.Compression;
using System.Text;

namespace Gossip.Actors.Api.Maintenance;

/// <summary>
/// The format version of a backup, which says what files the archive has. The databases in it have
/// versions of their own.
/// </summary>
internal static class BackupFormat
{
    /// <summary>The file of the archive that holds the version as a decimal number.</summary>
    public const string FileName = "FORMAT";

    /// <summary>
    /// The version that is written, and the newest that is restored. Raise it when a build that
    /// ignores a change would restore the backup incorrectly or incompletely.
    /// </summary>
    public const int Version = 1;

    /// <summary>The contents of <see cref="FileName"/>.</summary>
    public static byte[] ToBytes() => Encoding.ASCII.GetBytes($"{Version}\n");

    /// <summary>Checks the version of a backup. A backup without one has version 1.</summary>
    /// <exception cref="GossipException">backup-newer.</exception>
    /// <exception cref="InvalidDataException">The version cannot be read.</exception>
    public static void Check(ZipArchive archive, string file)
    {
        if (archive.GetEntry(FileName) is not { } entry)
        {
            return;
        }

        using var reader = new StreamReader(entry.Open());
        if (!int.TryParse(reader.ReadLine(), CultureInfo.InvariantCulture, out var version)
            || version < 1)
        {
            throw new InvalidDataException($"{FileName} does not contain a version number.");
        }

        if (version > Version)
        {
            throw new GossipException(
                "backup-newer",
                $"The backup '{file}' has format version {version}, but this version of Gossip "
                + $"reads only up to version {Version}. Restore it with the version of Gossip "
                + "that wrote it, or a newer one. Nothing was changed.");
        }
    }
}
