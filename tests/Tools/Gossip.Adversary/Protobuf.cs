using Google.Protobuf;

namespace Gossip.Adversary;

/// <summary>How does Protobuf spell a field? For messages that no library would write.</summary>
internal static class Protobuf
{
    public static byte[] Field(int number, params byte[][] parts) => Write(
        number, WireFormat.WireType.LengthDelimited, output => output.WriteBytes(
            UnsafeByteOperations.UnsafeWrap(Tls.Spell.Join(parts))));

    public static byte[] Varint(int number, ulong value) => Write(
        number, WireFormat.WireType.Varint, output => output.WriteUInt64(value));

    public static byte[] Fixed64(int number, ulong value) => Write(
        number, WireFormat.WireType.Fixed64, output => output.WriteFixed64(value));

    public static byte[] Fixed32(int number, uint value) => Write(
        number, WireFormat.WireType.Fixed32, output => output.WriteFixed32(value));

    private static byte[] Write(
        int number, WireFormat.WireType type, Action<CodedOutputStream> write)
    {
        using var stream = new MemoryStream();
        using var output = new CodedOutputStream(stream);
        output.WriteTag(number, type);
        write(output);
        output.Flush();
        return stream.ToArray();
    }
}
