using System.Buffers.Binary;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Transport;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// Where do frames end in what a socket brings, however it is cut? The first byte decides the cuts.
/// </summary>
internal sealed class FrameTarget : Target
{
    private const int FrameBytesMax = 4096;

    public override string Name => "frame";

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var stream = new List<byte> { (byte)random.Next(256) };
            for (var frames = random.Next(1, 6); frames > 0; frames--)
            {
                var prefix = new byte[FrameReader.PrefixBytes];
                var length = random.Next(random.Next(5) == 0 ? FrameBytesMax : 40);
                BinaryPrimitives.WriteInt32BigEndian(prefix, length);
                stream.AddRange([.. prefix, .. new byte[length]]);
            }

            yield return [.. stream];
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) => () =>
    {
        try
        {
            return input is []
                ? "frames"
                : Read(input.AsSpan(1), 1 + input[0] * input.Length / 256);
        }
        catch (TransportException)
        {
            return "refused";
        }
    };

    public override string Judge(byte[] input, object? result) => (string)result!;

    /// <summary>What is taken is what was sent, byte for byte.</summary>
    private static string Read(ReadOnlySpan<byte> stream, int pieceBytes)
    {
        var reader = new FrameReader(FrameBytesMax);
        for (int at = 0, begun = 0; at < stream.Length;)
        {
            var bytes = Math.Min(Math.Min(pieceBytes, reader.Buffer.Length), stream.Length - at);
            stream[at..(at += bytes)].CopyTo(reader.Buffer.Span);
            if (reader.Advance(bytes) is { } frame)
            {
                begun = frame.Length == BinaryPrimitives.ReadInt32BigEndian(stream[begun..])
                    && stream[(begun + FrameReader.PrefixBytes)..at].SequenceEqual(frame)
                    ? at
                    : throw new BrokenPromiseException("a frame is not what was sent");
            }
        }

        return reader.IsBetweenFrames ? "frames" : "frames and a part";
    }
}
