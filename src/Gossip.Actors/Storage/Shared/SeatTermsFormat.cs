using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// The stored form of <see cref="SeatTerms"/>: a version, and then numbers and texts of variable
/// length. Equal terms have equal bytes.
/// </summary>
internal static class SeatTermsFormat
{
    private const byte Version = 1;

    public static byte[] Encode(SeatTerms terms)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        Write(
            terms.Occupant, (long)terms.Traits, terms.Chosen.Keep.Ticks,
            terms.Chosen.Bytes, terms.Effective.Keep.Ticks, terms.Effective.Bytes,
            terms.NodeBytes, terms.Grace.Ticks, terms.IdWindow.Ticks, terms.PurgesUpTo,
            terms.Holds.Length);
        foreach (var hold in terms.Holds)
        {
            Write((long)hold.Kind, hold.End, hold.Floors.Count);
            foreach (var (log, floor) in hold.Floors)
            {
                Write((long)log.High, log.Low, floor);
            }
        }

        Write(terms.Subscriptions.Length);
        terms.Subscriptions.ToList().ForEach(writer.Write);
        Write(terms.Archives.Length);
        terms.Archives.ToList().ForEach(archive => writer.Write($"{archive}"));
        return bytes.ToArray();

        void Write(params long[] numbers) => Array.ForEach(numbers, writer.Write7BitEncodedInt64);
    }

    /// <summary>Returns null for a newer version or damaged bytes, which then keep everything.
    /// </summary>
    public static SeatTerms? Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            return reader.ReadByte() != Version ? null : new(Read(), (SeatTraits)Read())
            {
                Chosen = new(new(Read()), Read()),
                Effective = new(new(Read()), Read()),
                NodeBytes = Read(),
                Grace = new(Read()),
                IdWindow = new(Read()),
                PurgesUpTo = Read(),
                Holds = [.. ReadList(ReadHold)],
                Subscriptions = [.. ReadList(reader.ReadString)],
                Archives = [.. ReadList(reader.ReadString).Select(Did.Parse)],
            };
        }
        catch (Exception e) when (e is IOException or FormatException or ArgumentException)
        {
            return null;
        }

        long Read() => reader.Read7BitEncodedInt64();

        IEnumerable<T> ReadList<T>(Func<T> readOne)
        {
            for (var left = Read(); left > 0; left--)
            {
                yield return readOne();
            }
        }

        SeatHold ReadHold()
        {
            var (kind, end) = ((HoldKind)Read(), Read());
            var floors = ReadList(
                () => KeyValuePair.Create(new LogKey((ulong)Read(), (uint)Read()), Read()));
            return new(kind, floors.ToImmutableSortedDictionary()) { End = end };
        }
    }
}
