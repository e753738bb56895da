using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Actors.Protocol.Wire;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;

namespace Gossip.Fuzz.Targets;

/// <summary>Log digests in a round with a key.</summary>
internal sealed class KeyedRowsTarget : Target
{
    private const int Logs = 1000;

    private static readonly RoundKey Key = new(1);
    private static readonly Did Author = Did.FromKey([2, .. new byte[Did.KeyBytes - 1]]);

    public override string Name => "keyed-rows";

    /// <summary>A digest takes 6 bytes, and objects of some hundred: so many are taken.</summary>
    public override long Allowance(byte[] input) =>
        base.Allowance(input) + (512 * WireLimits.RowsMax);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var writer = new MessageWriter(0);
            var rows = Enumerable.Range(0, random.Next(20)).Select(i => (
                random.Next(4) == 0 ? default(int?) : 2 * i,
                DigestOf(2 * i, random)));
            KeyedRowFormat.Write(writer, rows, Key);
            yield return writer.Message.ToArray()[1..];
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) => () =>
    {
        var reader = new MessageReader(input);
        var rowsLeft = WireLimits.RowsMax;
        return KeyedRowFormat.Read(
            ref reader, number => number < Logs ? LogOf(number) : null, Key, ref rowsLeft);
    };

    public override string Judge(byte[] input, object? result) => result switch
    {
        null => "refused",
        List<LogDigest> { Count: <= WireLimits.RowsMax } => "read",
        _ => throw new BrokenPromiseException("more digests than a message may hold"),
    };

    private static LogId LogOf(int number) => new(Author, (ulong)number, InvitationId.None);

    private static LogDigest DigestOf(int log, Random random)
    {
        var slots = IntervalSet.Of(Enumerable.Range(0, random.Next(1, 4)).Select(_ =>
        {
            var first = random.NextInt64(1, 2000);
            return new SeqRange(first, first + random.Next(1000));
        }));
        return new(
            LogOf(log), new(1, 0, slots), (ulong)random.Next(),
            random.Next(3) == 0 ? slots.Last + 1 : null, (ulong)random.Next());
    }
}
