using System.Buffers.Binary;

namespace Gossip.Actors.Storage.Tail;

/// <summary>
/// Reads and writes the table <c>tail</c>. Each row fills one page of the file and keeps its size,
/// so SQLite overwrites it in place, and a small commit changes one page only.
/// </summary>
/// <remarks>
/// A row holds records followed by zeros. A record is the length and the CRC-32C of an encoded
/// <see cref="TailCommit"/>, each in 4 bytes (little-endian), and then that commit. A record that
/// does not fit into the rest of a row starts in the next one. If it is larger than a row, it
/// runs on into rows that are marked <c>continues</c>.
/// </remarks>
internal sealed class TailTable(SqlSession session)
{
    /// <summary>SQLite keeps a row of up to 4,061 bytes within a page of 4,096.</summary>
    private const int RowBytes = 4000;

    /// <summary>
    /// Holds about 900 entries of 256 bytes. A longer tail would save a few more page writes, but
    /// the commit that meets a full tail waits for its merge.
    /// </summary>
    private const int RowsMax = 128;

    private const int PrefixBytes = 8;

    /// <summary>The content of the row that receives the next record.</summary>
    private readonly byte[] _row = new byte[RowBytes];

    private int _number = 1;
    private int _used;

    public bool IsFull => _number >= RowsMax;

    /// <summary>Writes the commits after the earlier ones, in the open transaction.</summary>
    public void Append(List<TailCommit> commits)
    {
        var continues = false;
        foreach (var commit in commits)
        {
            var record = Encode(commit).AsSpan();
            if (_used > 0 && record.Length > RowBytes - _used)
            {
                // A row that earlier transactions wrote stays as it is.
                if (!ReferenceEquals(commit, commits[0]))
                {
                    WriteRow();
                }

                NextRow();
            }

            while (record.Length > RowBytes)
            {
                record[..RowBytes].CopyTo(_row);
                record = record[RowBytes..];
                WriteRow();
                NextRow();
                continues = true;
            }

            record.CopyTo(_row.AsSpan(_used));
            _used = continues ? RowBytes : _used + record.Length;
        }

        WriteRow();

        void WriteRow() => session.Run(
            "INSERT INTO tail(number, continues, records) VALUES(?1, ?2, ?3) "
            + "ON CONFLICT(number) DO UPDATE SET continues = ?2, records = ?3",
            _number, continues ? 1 : 0, _row);

        void NextRow()
        {
            MoveTo(_number + 1);
            continues = false;
        }
    }

    /// <summary>Overwrites all records, so that no copy of a message outlives its erasure.
    /// </summary>
    public void Clear()
    {
        // One statement for all rows would first copy their pages to a temporary file.
        foreach (var number in session
            .Rows(
                "SELECT number FROM tail WHERE continues IS NOT 0 OR records IS NOT zeroblob(?1)",
                RowBytes)
            .Select(row => row.GetInt64(0)).ToList())
        {
            session.Run(
                "UPDATE tail SET continues = 0, records = zeroblob(?2) WHERE number = ?1",
                number, RowBytes);
        }
    }

    /// <summary>Starts at the first row again. Call it when <see cref="Clear"/> is committed.
    /// </summary>
    public void Rewind() => MoveTo(1);

    /// <summary>Makes the table count as full, because a write to it was rolled back.</summary>
    public void Abandon() => MoveTo(RowsMax);

    /// <summary>Reads the commits in their order. Null stands for a damaged part.</summary>
    public static List<TailCommit?> Read(SqlSession session)
    {
        var commits = new List<TailCommit?>();
        if (session.Scalar("SELECT 1 FROM sqlite_master WHERE name = 'tail'") is null)
        {
            return commits;
        }

        var (block, previous) = (new List<byte>(), 0L);
        foreach (var row in session.Rows(
            "SELECT number, continues IS NOT 0, coalesce(CAST(records AS BLOB), x'ff') FROM tail "
            + "ORDER BY number"))
        {
            var (number, continues) = (row.GetInt64(0), row.GetBoolean(1));
            if (!continues || number != previous + 1)
            {
                Decode([.. block], commits);
                block.Clear();
            }

            // Without its start, a record must not be read: a message can look like a record.
            if (continues && block.Count == 0)
            {
                commits.Add(null);
            }
            else
            {
                block.AddRange(SqlRowMapper.Bytes(row, 2));
            }

            previous = number;
        }

        Decode([.. block], commits);
        return commits;
    }

    private static byte[] Encode(TailCommit commit)
    {
        using var stream = new MemoryStream(capacity: 1024);
        using var writer = new BinaryWriter(stream);
        writer.Write(0L);
        commit.Write(writer);
        var record = stream.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length - PrefixBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(
            record.AsSpan(4), (uint)SqlRowMapper.Crc(record.AsSpan(PrefixBytes)));
        return record;
    }

    /// <summary>Reads up to the first damage, after which no length can be trusted.</summary>
    private static void Decode(byte[] block, List<TailCommit?> commits)
    {
        for (var at = 0; block.AsSpan(at).ContainsAnyExcept((byte)0);)
        {
            var rest = block.AsSpan(at);
            var length = rest.Length > PrefixBytes
                ? BinaryPrimitives.ReadInt32LittleEndian(rest)
                : 0;
            if (length <= 0 || length > rest.Length - PrefixBytes
                || SqlRowMapper.Crc(rest.Slice(PrefixBytes, length))
                    != BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
            {
                commits.Add(null);
                return;
            }

            using var reader = new BinaryReader(new MemoryStream(block, at + PrefixBytes, length));
            commits.Add(TailCommit.Read(reader));
            at += PrefixBytes + length;
        }
    }

    private void MoveTo(int number)
    {
        (_number, _used) = (number, 0);
        Array.Clear(_row);
    }
}
