using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>Does a peer that takes smaller frames than we send get what it asks for?</summary>
[Row("C7")]
public sealed class OutboundEncoderTests
{
    private const int MiB = 1024 * 1024;

    [Theory]
    [InlineData(1, 9)]
    [InlineData(4, 30)]
    [InlineData(8, 30)]
    public void A_page_fits_the_frame_that_the_peer_takes(int mebibytes, int entries)
    {
        var options = new GossipOptions
        {
            Compression = Compression.Off,
            Sizes = new() { FrameBytesMax = 4 * MiB, PageBytesMax = 3 * MiB },
        };
        var log = new TestLog(new("t"), 1) { PayloadBytes = 110_000 };
        var encoder = new OutboundEncoder(new(1), options);
        var self = new LocalNode(P256Signer.Generate().Self, 1, "test", "");
        encoder.Heed(Handshake.Own(self, default, new()
        {
            Sizes = new() { FrameBytesMax = mebibytes * MiB },
        }));

        var outbox = new Outbox();
        encoder.Say(
            new GossipMessage.PullResponse(log.Topic, 1, [.. log.Range(1, 30)], [], []),
            new TopicTokens(default, default), outbox);
        var sent = Assert.IsType<Effect.Transmit>(Assert.Single(outbox.Drain()));
        Assert.InRange(sent.Frame.Length, entries * 110_000, Math.Min(4, mebibytes) * MiB);
        Assert.InRange(sent.Frame.Length, 0, (entries + 1) * 110_400);
    }

    [Theory]
    [InlineData(1, 0, true)]
    [InlineData(3, 0, true)]
    [InlineData(1, 500_000, false)]
    public void Announcements_share_their_last_payloads_unless_that_keeps_much_more_alive(
        int entries, int bytesBefore, bool isShared)
    {
        var log = new TestLog(new("t"), 1) { PayloadBytes = 20_000 };
        byte[] received = [.. new byte[bytesBefore], .. log[entries].PayloadList.Span];
        var last = log[entries] with { PayloadList = received.AsMemory(bytesBefore) };
        var message =
            new GossipMessage.Announcement(log.Topic, [.. log.Range(1, entries - 1), last], []);
        var names = new TopicTokens(default, default);

        var frame = MessageEncoder.EncodeSharing(message, names);

        Assert.Equal(MessageCodec.Encode(message, names), frame.Join().ToArray());
        Assert.Equal(isShared, frame.Tail.Span.Overlaps(received));
    }
}
