using System.Text;

namespace Gossip.Mqtt.Sessions;

/// <summary>Reads the fields of stored records, and checks each length before it is used.</summary>
internal static class RecordFields
{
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

    public static void Require(bool condition)
    {
        if (!condition)
        {
            throw new FormatException("The session record is malformed.");
        }
    }
}
