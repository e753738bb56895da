using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Wire;

/// <summary>The shortcuts of the payload decoder, against protobuf's own parser.</summary>
public sealed class PayloadCodecTests
{
    [Fact]
    public void Runs_of_one_size_are_read_as_protobuf_reads_them()
    {
        int[] sizes = [0, 1, 125, 126, 127, 128, 256, 16_380, 16_384];
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var list = EntryFormat.EncodePayloads(random.GetItems(sizes, 4)
                .SelectMany(size => Enumerable.Repeat(size, random.Next(1, 5)))
                .Select(size => new Payload(
                    random.GetItems<byte>([1, 10, 125], size),
                    random.Next(8) == 0 ? [new("a", "b")] : [])));

            Assert.Equal(
                Proto.PayloadList.Parser.ParseFrom(list).Payloads
                    .Select(p => (Convert.ToHexString(p.Data.Span), p.Headers.Count)),
                EntryFormat.DecodePayloads(list)
                    .Select(p => (Convert.ToHexString(p.Data.Span), p.Headers.Length)));
        }
    }

    [Fact]
    public void Repeated_headers_are_read_as_protobuf_reads_them()
    {
        // A header, another one, a second data field, an unknown field, and nothing.
        byte[][] fields = [[18, 3, 10, 1, 97], [18, 3, 10, 1, 98], [10, 1, 7], [24, 1], []];
        var (random, repeated) = (new Random(1), new RepeatedHeaders());
        for (var round = 0; round < 200; round++)
        {
            byte[] list =
            [
                .. Enumerable.Range(0, 20).SelectMany(i =>
                {
                    byte[] payload =
                        [10, 1, (byte)i, .. random.GetItems(fields, 2).SelectMany(f => f)];
                    return (byte[])[10, (byte)payload.Length, .. payload];
                }),
            ];

            Assert.Equal(
                Proto.PayloadList.Parser.ParseFrom(list).Payloads
                    .Select(p =>
                        (p.Data[0], string.Concat(p.Headers.Select(h => h.Name.ToStringUtf8())))),
                PayloadCodec.Decode(list, 20, repeated)
                    .Select(p => (p.Data.Span[0], string.Concat(p.Headers.Select(h => h.Key)))));
        }
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(ProtocolLimits.PayloadsPerEntryMax + 1, 0)]
    public void A_run_that_is_cut_short_or_too_long_is_refused(int count, int bytesCut)
    {
        var list = EntryFormat.EncodePayloads(Enumerable.Repeat(new Payload(new byte[9]), count));

        Assert.Throws<FormatException>(() => PayloadCodec.Count(list.AsMemory(..^bytesCut)));
    }
}
