using System.Buffers.Binary;
using System.Text.Unicode;

namespace Gossip.Mqtt.Wire;

/// <summary>Reads MQTT's data types strictly, and refuses a packet that breaks them.</summary>
internal ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    public readonly int Remaining => _rest.Length;

    public static void Require(bool condition, string problem) =>
        MqttRefusalException.ThrowIf(!condition, Reason.MalformedPacket, problem);

    public ReadOnlySpan<byte> ReadBytes(int count)
    {
        Require(count <= _rest.Length, "A field is longer than its packet.");
        var read = _rest[..count];
        _rest = _rest[count..];
        return read;
    }

    public byte ReadByte() => ReadBytes(1)[0];

    public ushort ReadUInt16() => BinaryPrimitives.ReadUInt16BigEndian(ReadBytes(2));

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32BigEndian(ReadBytes(4));

    public ReadOnlySpan<byte> ReadBinary() => ReadBytes(ReadUInt16());

    public ReadOnlySpan<byte> ReadText()
    {
        var text = ReadBinary();
        Require(Utf8.IsValid(text) && !text.Contains((byte)0), "A string is not valid UTF-8.");
        return text;
    }

    public int ReadVariableInteger()
    {
        for (int value = 0, shift = 0; ; shift += 7)
        {
            Require(shift <= 21, "A length has more than four bytes.");
            var next = ReadByte();
            value |= (next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }
}
