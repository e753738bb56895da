using System.Collections.Immutable;

namespace Gossip.Actors.Network.Discovery;

/// <summary>A query or response of multicast DNS. Source: RFC 6762, section 18.</summary>
/// <param name="IsResponse">False for a query, whose records are what the sender knows.</param>
/// <param name="Questions">What is asked.</param>
/// <param name="Records">The records of all three sections.</param>
internal sealed record DnsPacket(
    bool IsResponse, ImmutableArray<DnsQuestion> Questions, ImmutableArray<DnsRecord> Records)
{
    /// <summary>
    /// Questions and records of a packet that are read. An announcement has four records.
    /// </summary>
    private const int ItemsMax = 64;

    private const int ResponseFlag = 0x8000;
    private const int AuthoritativeFlag = 0x0400;

    /// <summary>The operation and response codes. A packet with either one is ignored.</summary>
    private const int Codes = 0x780f;

    private const int InternetClass = 1;

    /// <summary>Set in the class of a record that replaces all others of its name.</summary>
    private const int CacheFlush = 0x8000;

    /// <summary>Matches the response to a one-shot query; zero in multicast packets.</summary>
    public ushort Id { get; init; }

    /// <summary>
    /// When writing, the number of records at the end that are additional rather than answers.
    /// </summary>
    public int Additional { get; init; }

    /// <summary>Reads a packet. Returns null if it is malformed or must be ignored.</summary>
    public static DnsPacket? Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new DnsReader(bytes);
            var (id, flags, questions) = (reader.Number(), reader.Number(), reader.Number());
            var records = reader.Number() + reader.Number() + reader.Number();
            return (flags & Codes) != 0 ? null : new(
                (flags & ResponseFlag) != 0,
                ReadQuestions(ref reader, Math.Min((int)questions, ItemsMax)),
                ReadRecords(ref reader, questions > ItemsMax ? 0 : Math.Min(records, ItemsMax)))
            {
                Id = id,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    public byte[] Write()
    {
        var writer = new DnsWriter()
            .Number(Id).Number(IsResponse ? ResponseFlag | AuthoritativeFlag : 0)
            .Number(Questions.Length).Number(Records.Length - Additional).Number(0)
            .Number(Additional);
        foreach (var question in Questions)
        {
            writer.Name(question.Name).Number((int)question.Type).Number(InternetClass);
        }

        foreach (var record in Records)
        {
            // Pointers are shared between nodes. A response that repeats its question goes to a
            // plain DNS client, which does not know the flag (section 10.2).
            var isUnique = record.Type != DnsType.Pointer && Questions.IsEmpty;
            writer.Name(record.Name).Number((int)record.Type)
                .Number(isUnique ? InternetClass | CacheFlush : InternetClass)
                .LongNumber((int)record.Lifetime.TotalSeconds)
                .Number(record.Data.Length).Bytes(record.Data);
        }

        return writer.ToArray();
    }

    private static ImmutableArray<DnsQuestion> ReadQuestions(ref DnsReader reader, int count)
    {
        var questions = ImmutableArray.CreateBuilder<DnsQuestion>(count);
        for (var i = 0; i < count; i++)
        {
            questions.Add(new(reader.Name(), (DnsType)reader.Number()));
            reader.Number(); // class
        }

        return questions.MoveToImmutable();
    }

    private static ImmutableArray<DnsRecord> ReadRecords(ref DnsReader reader, int count)
    {
        var records = ImmutableArray.CreateBuilder<DnsRecord>(count);
        for (var i = 0; i < count; i++)
        {
            var (name, type) = (reader.Name(), (DnsType)reader.Number());
            reader.Number(); // class
            var lifetime = TimeSpan.FromSeconds(reader.LongNumber());
            var length = reader.Number();
            var atData = reader;
            var data = reader.Take(length);
            records.Add(new(name, type, lifetime, type == DnsType.Pointer
                ? new DnsWriter().Name(atData.Name()).ToArray()
                : data.ToArray()));
        }

        return records.MoveToImmutable();
    }
}
