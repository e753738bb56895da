using System.Buffers.Binary;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Transport;

[Slow]
public sealed class FrameReaderTests
{
    private const int FrameBytesMax = 1024 * 1024;

    [Fact]
    public async Task However_the_bytes_are_cut_the_frames_are_those_that_were_written()
    {
        var random = new Random(1);
        for (var round = 0; round < 300; round++)
        {
            OutboundFrame[] frames = [new(Part(), Part()), Part(), new(Part(), Part())];
            using var stream = new MemoryStream();
            await FrameWriter.WriteAsync(frames, bytes => stream.WriteAsync(bytes));
            var reader = new FrameReader(FrameBytesMax);

            var read = stream.ToArray().Chunk(random.Next(1, 999)).SelectMany(p => Feed(reader, p));

            Assert.Equal(
                frames.Select(frame => Convert.ToBase64String(frame.Join().Span)),
                read.Select(Convert.ToBase64String).ToArray());
            Assert.True(reader.IsBetweenFrames);
        }

        // Empty, or about as large as a buffer of the reader or the writer.
        byte[] Part()
        {
            var about = random.GetItems([0, 0, 16_384, 65_530], 1)[0];
            var part = new byte[Math.Max(0, about + random.Next(-9, 9))];
            random.NextBytes(part);
            return part;
        }
    }

    [Fact]
    public void Until_the_last_byte_is_there_nothing_is_taken()
    {
        var reader = new FrameReader(FrameBytesMax);
        foreach (var next in new byte[] { 0, 0, 0, 2, 8 })
        {
            Assert.Empty(Feed(reader, [next]));
            Assert.False(reader.IsBetweenFrames);
        }

        Assert.Equal([[8, 9]], Feed(reader, [9]));
    }

    [Fact]
    public void A_length_alone_gets_little_memory()
    {
        var reader = new FrameReader(FrameBytesMax);

        Feed(reader, [0, 0x10, 0, 0]);

        Assert.InRange(reader.Buffer.Length, 1, FrameBytesMax / 32);
    }

    [Fact]
    public void A_peer_gets_as_much_at_once_as_it_has_sent_in_one_frame()
    {
        var reader = new FrameReader(FrameBytesMax);
        Feed(reader, [0, 1, 0, 0, .. new byte[0x1_0000], 0, 0, 0, 1, 9]);

        Feed(reader, [0, 0x10, 0, 0]);

        Assert.Equal(0x1_0000, reader.Buffer.Length);
    }

    [Theory]
    [Row("C7")]
    [InlineData(FrameBytesMax + 1u)]
    [InlineData(0x8000_0000u)]
    [InlineData(0xffff_ffffu)]
    public void A_length_above_the_limit_is_refused_before_anything_is_allocated(uint length)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, length);
        Assert.Throws<TransportException>(Read); // the exception's own code is warm now
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Throws<TransportException>(Read);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);

        void Read() => Feed(new(FrameBytesMax), bytes);
    }

    private static List<byte[]> Feed(FrameReader reader, byte[] piece)
    {
        var frames = new List<byte[]>();
        using var stream = new MemoryStream(piece);
        while (stream.Read(reader.Buffer.Span) is > 0 and var bytes)
        {
            frames.AddRange(reader.Advance(bytes) is { } frame ? [frame] : []);
        }

        return frames;
    }
}
