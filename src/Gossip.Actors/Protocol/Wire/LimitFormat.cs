using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes a node's limits for a topic, and the starts of logs.</summary>
internal static class LimitFormat
{
    private const int FieldsMax = 16;

    /// <summary>Returns null if there are no limits.</summary>
    public static Proto.Limits? Encode(KeepBounds limits) => limits.IsBounded
        ? new()
        {
            KeepMs = (ulong)Math.Ceiling(limits.Keep.TotalMilliseconds),
            BytesMax = (ulong)limits.Bytes,
        }
        : null;

    public static Proto.LatestTerms Encode(LatestTerms terms)
    {
        var encoded = new Proto.LatestTerms();
        if (terms.Keep is { } keep)
        {
            encoded.KeepMs = (ulong)Math.Ceiling(keep.TotalMilliseconds);
        }

        if (terms.KeepBytes is { } bytes)
        {
            encoded.KeepBytes = (ulong)bytes;
        }

        if (terms.KeepDeletions is { } deletions)
        {
            encoded.KeepDeletionsMs = (ulong)Math.Ceiling(deletions.TotalMilliseconds);
        }

        return encoded;
    }

    public static Proto.LastSlot Encode(Dot start) =>
        new() { Log = EntryFormat.Encode(start.Log), Seq = (ulong)start.Seq };

    /// <summary>Reads the limits in a field of a message; none if it is missing.</summary>
    /// <exception cref="FormatException">The message is malformed.</exception>
    public static KeepBounds LimitsIn(ReadOnlyMemory<byte> body, int field)
    {
        ReadOnlyMemory<byte> bytes = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            bytes = reader.Field == field ? reader.Bytes : bytes;
        }

        return Decode(
            bytes.IsEmpty ? null : ProtobufFieldBudget.Parse<Proto.Limits>(bytes, FieldsMax));
    }

    /// <exception cref="FormatException">The answer is malformed, or has too many.</exception>
    public static ImmutableArray<Dot> StartsIn(ReadOnlyMemory<byte> answer)
    {
        const int Field = Proto.PullResponse.StartsFieldNumber;
        var reader = new ProtobufReader(answer);
        var count = reader.Count(Field);
        if (count > HistorySkipping.StartsMax)
        {
            throw new FormatException(
                $"An answer has {count} starts, but the limit is {HistorySkipping.StartsMax}.");
        }

        var starts = ImmutableArray.CreateBuilder<Dot>(count);
        while (count > 0 && reader.Next())
        {
            if (reader.Field == Field && RevocationDecoder.LastSlotIn(reader.Bytes)
                is { Seq: > 0 and <= Dot.SeqMax } slot)
            {
                starts.Add(new(slot.Log, slot.Seq));
            }
        }

        return starts.DrainToImmutable();
    }

    public static KeepBounds Decode(Proto.Limits? limits) => limits is null
        ? default
        : new(AgeOf(limits.KeepMs), (long)Math.Min(limits.BytesMax, long.MaxValue));

    public static LatestTerms Decode(Proto.LatestTerms terms) => new(
        terms.HasKeepMs ? AgeOf(terms.KeepMs) : null,
        terms.HasKeepBytes ? (long)Math.Min(terms.KeepBytes, long.MaxValue) : null,
        terms.HasKeepDeletionsMs ? AgeOf(terms.KeepDeletionsMs) : null);

    private static TimeSpan AgeOf(ulong milliseconds) =>
        TimeSpan.FromMilliseconds((long)Math.Min(milliseconds, EntryAge.Max));
}
