using Gossip.Actors.Network.Remoting;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// Expands the frames of one connection. Each frame of the input follows a byte with its length.
/// </summary>
internal sealed class EnvelopeTarget : Target
{
    public override string Name => "envelope";

    /// <summary>Three bytes can stand for a whole envelope.</summary>
    public override long Allowance(byte[] input) => base.Allowance(input) + 128L * input.Length;

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var (table, input) = (new EnvelopeTable(), new List<byte>());
            for (var frames = random.Next(1, 60); frames > 0; frames--)
            {
                var frame = table.Shorten(random.GetItems<byte>([10, 18], random.Next(1, 7)));
                input.AddRange([(byte)frame.Length, .. frame.Span]);
            }

            yield return [.. input];
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) => () =>
    {
        var table = new EnvelopeTable();
        try
        {
            return FramesOf(input).Select(table.Expand).ToList();
        }
        catch (FormatException e)
        {
            return e;
        }
    };

    public override string Judge(byte[] input, object? result)
    {
        if (result is not List<ReadOnlyMemory<byte>> units)
        {
            return "refused";
        }

        var slots = new Dictionary<byte, ReadOnlyMemory<byte>>();
        foreach (var (frame, unit) in FramesOf(input).Zip(units))
        {
            var sent = frame.Span switch
            {
                [0, var slot] => slots[slot],
                [0, var slot, ..] => slots[slot] = frame[2..],
                _ => frame,
            };
            if (!unit.Span.SequenceEqual(sent.Span))
            {
                throw new BrokenPromiseException("an envelope is not the one that was sent");
            }
        }

        return "envelopes";
    }

    private static IEnumerable<ReadOnlyMemory<byte>> FramesOf(byte[] input)
    {
        for (var at = 0; at < input.Length && at + input[at] < input.Length; at += 1 + input[at])
        {
            yield return input.AsMemory(at + 1, input[at]);
        }
    }
}
