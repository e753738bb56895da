using Google.Protobuf;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Wire;

public sealed class ShortEntryTests
{
    private readonly Samples _samples = new(1);

    [Fact]
    public void Short_entries_arrive_byte_for_byte_as_they_were_written()
    {
        var pushed = Announce([.. Enumerable.Range(0, 50).Select(_ => _samples.Entry())]);
        var whole = MessageCodec.Encode(pushed, Samples.Names());

        var frame = MessageEncoder.EncodeShort(pushed, Samples.Names());

        Assert.Equal(whole, MessageCodec.Encode(Read(frame).Message, Samples.Names()));
        Assert.InRange(whole.Length - frame.Length, 50 * 58, 50 * 61);
    }

    [Fact]
    public void An_entry_whose_header_lacks_the_hash_of_its_list_stays_whole()
    {
        var pushed = Announce(_samples.Entry() with { PayloadList = _samples.Bytes(98) });

        Assert.Equal(
            MessageCodec.Encode(pushed, Samples.Names()),
            MessageEncoder.EncodeShort(pushed, Samples.Names()));
    }

    [Theory]
    [InlineData(0u, 20u, 10)]
    [InlineData(20u, 10u, 10)]
    [InlineData(8u, uint.MaxValue, 10)]
    [InlineData(null, null, ShortEntry.ListBytesMax + 1)]
    public void A_header_that_cannot_be_restored_drops_only_its_entry(
        uint? topicAt, uint? hashAt, int payloadBytes)
    {
        var (bad, good) = (_samples.Entry(2, payloadBytes), _samples.Entry());
        var frame = Proto.Frame.Parser.ParseFrom(
            MessageEncoder.EncodeShort(Announce(bad, good), Samples.Names()));
        var changed = frame.Announcement.Entries[0];
        changed.TopicAt = topicAt ?? changed.TopicAt;
        changed.PayloadHashAt = hashAt ?? changed.PayloadHashAt;

        var read = Read(frame.ToByteArray());

        Assert.Equal(good, Assert.Single(((GossipMessage.Announcement)read.Message).Entries));
        Assert.Contains("cannot be restored", Assert.Single(read.Dropped).Detail);
    }

    [Theory]
    [InlineData(true, 256, true)]
    [InlineData(true, ShortEntry.ListBytesMax, false)]
    [InlineData(false, 256, false)]
    public void Only_a_peer_that_says_so_gets_short_forms(
        bool takesThem, int payloadBytes, bool isShort)
    {
        var own = Handshake.Own(new(_samples.Log().Author, 1, "test", ""), default, new());
        var hello = takesThem ? own : own with { Level = 0 };
        var (encoder, outbox) = (new OutboundEncoder(new(1), new()), new Outbox());
        encoder.Heed((GossipMessage.Hello)Read(MessageCodec.Encode(hello, null)).Message);

        encoder.Say(Announce(_samples.Entry(2, payloadBytes)), Samples.Names(), outbox);

        var sent = outbox.Drain().OfType<Effect.Transmit>().Single();
        var entry = Proto.Frame.Parser.ParseFrom(sent.Frame.Join().Span).Announcement.Entries[0];
        Assert.Equal((isShort, takesThem), (entry.TopicAt > 0, sent.HasShortEnvelope));
    }

    private static GossipMessage.Announcement Announce(params Entry[] entries) =>
        new(Samples.Topic, [.. entries], []);

    private static DecodeResult.Read Read(byte[] frame) => Assert.IsType<DecodeResult.Read>(
        MessageCodec.Decode(frame, Samples.Names(), Samples.Sizes));
}
