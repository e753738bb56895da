using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Writes and reads the ages in the answer to a pull, as runs of entries.</summary>
internal static class EntryAgeFormat
{
    /// <summary>The most that one run adds to a frame.</summary>
    public const int RunBytesMax = 24;

    public static void Write(GossipMessage.PullResponse response, Proto.PullResponse message)
    {
        if (response.Ages is not { } ages)
        {
            return;
        }

        EntryAge? last = null;
        foreach (var age in response.Entries.Select(entry => ages.GetValueOrDefault(entry.Dot)))
        {
            if (age != last)
            {
                last = age;
                message.Ages.Add(new Proto.AgeRun
                {
                    AgeMs = (ulong)age.ForExpiry,
                    OlderForOrderMs = (ulong)(age.ForOrder - age.ForExpiry),
                });
            }

            message.Ages[^1].Count++;
        }
    }

    /// <summary>
    /// Returns null unless the runs cover exactly these entries. If an entry was dropped as
    /// malformed, the others would otherwise get the ages of their neighbors.
    /// </summary>
    public static Dictionary<Dot, EntryAge>? Read(
        ReadOnlyMemory<byte> response, ImmutableArray<Entry> entries)
    {
        Dictionary<Dot, EntryAge>? ages = null;
        var next = 0;
        var reader = new ProtobufReader(response);
        while (reader.Next())
        {
            if (reader.Field != Proto.PullResponse.AgesFieldNumber)
            {
                continue;
            }

            var (count, age) = ReadRun(reader.Bytes);
            if (count > (ulong)(entries.Length - next))
            {
                return null;
            }

            for (var end = next + (int)count; next < end; next++)
            {
                (ages ??= [])[entries[next].Dot] = age;
            }
        }

        return next == entries.Length ? ages : null;
    }

    private static (ulong Count, EntryAge Age) ReadRun(ReadOnlyMemory<byte> run)
    {
        var count = 0UL;
        var age = 0L;
        var older = 0L;
        var reader = new ProtobufReader(run);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.AgeRun.CountFieldNumber:
                    count = reader.Varint;
                    break;
                case Proto.AgeRun.AgeMsFieldNumber:
                    age = (long)Math.Min(reader.Varint, EntryAge.Max);
                    break;
                case Proto.AgeRun.OlderForOrderMsFieldNumber:
                    older = (long)Math.Min(reader.Varint, EntryAge.Max);
                    break;
            }
        }

        return (count, new(age, Math.Min(age + older, EntryAge.Max)));
    }
}
