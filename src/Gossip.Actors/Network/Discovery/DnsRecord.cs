namespace Gossip.Actors.Network.Discovery;

/// <summary>The types of DNS records that describe a service.</summary>
internal enum DnsType : ushort
{
    Address = 1,
    Pointer = 12,
    Text = 16,
    Server = 33,
    Any = 255,
}

/// <summary>A question for the records of one name and type.</summary>
internal sealed record DnsQuestion(string Name, DnsType Type)
{
    public bool AsksFor(DnsRecord record) =>
        (Type == record.Type || Type == DnsType.Any) && record.IsNamed(Name);
}

/// <summary>A DNS record. The name in the data of a pointer is never compressed.</summary>
internal sealed record DnsRecord(string Name, DnsType Type, TimeSpan Lifetime, byte[] Data)
{
    public bool IsNamed(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether both records say the same, whatever their lifetimes are.</summary>
    public bool Matches(DnsRecord other) =>
        Type == other.Type && IsNamed(other.Name) && Data.AsSpan().SequenceEqual(other.Data);
}
