using System.Text;

namespace Gossip.Actors.Network.Discovery;

/// <summary>Writes a DNS packet field by field. Source: RFC 1035, section 4.1.</summary>
internal sealed class DnsWriter
{
    private readonly List<byte> _bytes = [];

    public DnsWriter Number(int number) => Bytes([(byte)(number >> 8), (byte)number]);

    public DnsWriter LongNumber(int number) => Number(number >> 16).Number(number);

    public DnsWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        _bytes.AddRange(bytes);
        return this;
    }

    public DnsWriter Name(string name)
    {
        foreach (var label in name.Split('.'))
        {
            Text(label);
        }

        return Bytes([0]);
    }

    /// <summary>Writes a text after its length. The longest here is a host and a port.</summary>
    public DnsWriter Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var length = Math.Min(bytes.Length, byte.MaxValue);
        return Bytes([(byte)length]).Bytes(bytes.AsSpan(0, length));
    }

    public byte[] ToArray() => [.. _bytes];
}
