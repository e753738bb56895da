using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Finds damage in the header or in the middle of SQLite's write-ahead log. SQLite takes it for the
/// torn end of a crash, and silently drops all commits behind it.
/// Source: sqlite.org/fileformat.html, section 4.
/// </summary>
internal static class WriteAheadLog
{
    private const int HeaderBytes = 32;
    private const int FrameHeaderBytes = 24;
    private const int PageBytes = 4096;

    /// <summary>The lowest bit is set in a log whose checksums use big-endian words.</summary>
    private const uint Magic = 0x377f0682;

    public static bool HasFrames(string database) =>
        new FileInfo(database + "-wal") is { Exists: true, Length: > HeaderBytes };

    /// <summary>
    /// Whether commits were durable that the log of this database no longer has. It is read twice,
    /// since a writer may overtake the reading.
    /// </summary>
    public static bool HasLostCommits(string database) =>
        FindDamage(database + "-wal") is { } at && FindDamage(database + "-wal") == at;

    /// <summary>
    /// The offset of the first bad frame, if two commits follow: a crash tears one at most. Zero
    /// for a bad header, which SQLite flushes before it writes the first frame.
    /// </summary>
    private static long? FindDamage(string file)
    {
        if (new FileInfo(file) is not { Exists: true, Length: > HeaderBytes })
        {
            return null;
        }

        using var log = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var (header, frame) = (new byte[HeaderBytes], new byte[FrameHeaderBytes + PageBytes]);
        log.ReadAtLeast(header, header.Length, throwOnEndOfStream: false);
        if (!IsAccepted(header))
        {
            return 0;
        }

        var (sum, damage, commits) = (Checksum(header.AsSpan(0, 24), 0), (long?)null, 0);
        while (log.ReadAtLeast(frame, frame.Length, throwOnEndOfStream: false) == frame.Length)
        {
            // Frames with another salt are left from before the log began anew.
            var isOfThisLog = frame.AsSpan(8, 8).SequenceEqual(header.AsSpan(16, 8));
            if (damage is null)
            {
                sum = Checksum(frame.AsSpan(FrameHeaderBytes), Checksum(frame.AsSpan(0, 8), sum));
                var isIntact = sum == BinaryPrimitives.ReadUInt64BigEndian(frame.AsSpan(16));
                damage = isOfThisLog && isIntact ? null : log.Position;
            }

            var endsCommit = isOfThisLog && BitConverter.ToInt32(frame, 4) != 0;
            commits += damage is not null && endsCommit ? 1 : 0;
        }

        return commits > 1 ? damage : null;
    }

    /// <summary>The checksum covers the rest: version, page size, sequence and salts.</summary>
    private static bool IsAccepted(ReadOnlySpan<byte> header) =>
        (BinaryPrimitives.ReadUInt32BigEndian(header) & ~1u) == Magic
        && BinaryPrimitives.ReadUInt64BigEndian(header[24..]) == Checksum(header[..24], 0);

    /// <summary>Over words in the byte order of the machine that wrote them: this one.</summary>
    private static ulong Checksum(ReadOnlySpan<byte> bytes, ulong before)
    {
        var (first, second) = ((uint)(before >> 32), (uint)before);
        var words = MemoryMarshal.Cast<byte, uint>(bytes);
        for (var i = 0; i < words.Length; i += 2)
        {
            first += words[i] + second;
            second += words[i + 1] + first;
        }

        return ((ulong)first << 32) | second;
    }
}
