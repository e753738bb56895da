using System.Text;

namespace Gossip.Mqtt.Sessions;

/// <summary>Reads and writes the fields of stored records. Checks each length before use.</summary>
internal static class RecordFields
{
    /// <summary>Returns null for malformed bytes.</summary>
    public static T? TryRead<T>(ReadOnlyMemory<byte> bytes, Func<BinaryReader, T?> read)
        where T : class
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        try
        {
            return read(reader);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return null;
        }
    }

    public static string ReadText(BinaryReader reader) =>
        Encoding.UTF8.GetString(reader.ReadBytes(ReadLength(reader)));

    public static int ReadLength(BinaryReader reader) =>
        (int)ReadNumber(reader, reader.BaseStream.Length - reader.BaseStream.Position);

    public static long ReadNumber(BinaryReader reader, long max)
    {
        var number = reader.Read7BitEncodedInt64();
        Require(number >= 0 && number <= max);
        return number;
    }

    public static Dictionary<string, string> ReadHeaders(BinaryReader reader)
    {
        var headers = new Dictionary<string, string>();
        for (var left = ReadLength(reader); left > 0; left--)
        {
            Require(headers.TryAdd(ReadText(reader), ReadText(reader)));
        }

        return headers;
    }

    public static void WriteHeaders(
        BinaryWriter writer, IReadOnlyDictionary<string, string> headers)
    {
        writer.Write7BitEncodedInt(headers.Count);
        foreach (var (name, value) in headers)
        {
            writer.Write(name);
            writer.Write(value);
        }
    }

    public static void Require(bool condition)
    {
        if (!condition)
        {
            throw new FormatException("The session record is malformed.");
        }
    }
}
