using Gossip.Actors.Features.Latest.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;

namespace Gossip.Fuzz.Targets;

/// <summary>The snapshot of a latest-value topic, which has only one valid encoding.</summary>
internal sealed class SnapshotTarget : Target
{
    private static readonly Did Author = Did.FromKey([2, .. new byte[Did.KeyBytes - 1]]);

    private static readonly KeyValuePair<string, string>[] Headers =
    [
        new(LatestHeaders.Deleted, "true"), new(MessageExpiry.Header, "1767225600000"),
        new("größe", ""),
    ];

    public override string Name => "latest-snapshot";

    /// <summary>The smallest write has 8 bytes, and takes about 250 as objects.</summary>
    public override long Allowance(byte[] input) => base.Allowance(input) + (32L * input.Length);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var cover = VectorClock.Of(Enumerable.Range(0, random.Next(4))
                .Select(log => KeyValuePair.Create(LogOf(log), random.NextInt64(1, 500))));
            var writes = Enumerable.Range(0, random.Next(8)).Select(key => new KeyedWrite(
                $"é/{key}", random.NextInt64(), new(LogOf(random.Next(3)), random.Next(1, 500)),
                random.Next(4096),
                new(new byte[random.Next(20)], [.. Headers.Where(_ => random.Next(3) == 0)])));
            yield return Encode(
                new(cover, [.. writes.OrderBy(w => w.Key, StringComparer.Ordinal)]));
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) => () =>
    {
        // Items must also be read when they span two parts.
        var decoder = new SnapshotDecoder(new WriteCopier().Copy);
        decoder.Append(input.AsSpan(0, input.Length / 2));
        decoder.Append(input.AsSpan(input.Length / 2));
        return decoder.Finish();
    };

    public override string Judge(byte[] input, object? result)
    {
        if (result is not SnapshotContent snapshot)
        {
            return "refused";
        }

        if (!Encode(snapshot).SequenceEqual(input))
        {
            throw new BrokenPromiseException("it is written differently from how it was read");
        }

        var table = new LatestTable();
        table.ReplaceAll(snapshot.Writes);
        return table.List("", null).SequenceEqual(snapshot.Writes)
            ? "read"
            : throw new BrokenPromiseException("a key is listed twice or out of order");
    }

    private static byte[] Encode(SnapshotContent snapshot) =>
        [.. SnapshotCodec.Encode(snapshot).SelectMany(piece => piece.ToArray())];

    private static LogId LogOf(int number) => new(Author, (ulong)number, InvitationId.None);
}
