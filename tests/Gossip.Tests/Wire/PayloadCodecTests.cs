using Gossip.Actors.Protocol;
using Gossip.Actors.Wire;
using Proto = Gossip.Actors.Wire.Proto;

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

    [Theory]
    [InlineData(3, 1)]
    [InlineData(ProtocolLimits.PayloadsPerEntryMax + 1, 0)]
    public void A_run_that_is_cut_short_or_too_long_is_refused(int count, int bytesCut)
    {
        var list = EntryFormat.EncodePayloads(Enumerable.Repeat(new Payload(new byte[9]), count));

        Assert.Throws<FormatException>(() => PayloadCodec.Count(list.AsMemory(..^bytesCut)));
    }
}
