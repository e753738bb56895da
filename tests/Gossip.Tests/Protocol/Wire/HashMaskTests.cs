using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Wire;

/// <summary>What masking saves in a page, and that it changes no signed byte.</summary>
[Row("C8")]
public sealed class HashMaskTests
{
    private static readonly TopicTokens Names = new(default, default);

    private readonly TestLog _log = new(new("t"), 1);

    [Theory]
    [InlineData(4090, true)]
    [InlineData(4091, false)]
    public void Hashes_that_follow_from_the_page_become_zeros(int payloadBytes, bool isMasked)
    {
        _log.PayloadBytes = payloadBytes;
        var frame = MessageCodec.Encode(PageOf([_log[2], _log[3], _log[5]]), Names);

        var headers = Proto.Frame.Parser.ParseFrom(HashMask.Masked(frame)).PullResponse.Entries
            .Select(entry => Proto.Header.Parser.ParseFrom(entry.Header)).ToArray();

        Assert.Equal([false, true, false], headers.Select(h => h.Prev.All(b => b == 0)));
        Assert.All(headers, h => Assert.Equal(isMasked, h.PayloadHash.All(b => b == 0)));
    }

    [Fact]
    public void Every_message_is_restored_to_the_byte()
    {
        var frames = Enumerable.Range(0, 20).SelectMany(seed => new Samples(seed).OfEveryKind())
            .Append(PageOf([_log[9], .. _log.Range(1, 9), _log[9]]))
            .Select(message => MessageCodec.Encode(message, Names));

        Assert.All(frames, frame =>
        {
            var masked = HashMask.Masked(frame);
            HashMask.Remove(masked);
            Assert.Equal(frame, masked);
        });
    }

    [Fact]
    public void Only_a_peer_that_says_so_gets_the_smaller_page()
    {
        var page = PageOf(_log.Range(1, 100));

        var (plain, masked) = (Send(page, takesMask: false), Send(page, takesMask: true));

        Assert.False(Proto.Frame.Parser.ParseFrom(plain.Span).Compressed.HashesMasked);
        Assert.InRange(plain.Length - masked.Length, 100 * 30, 100 * 80);
        Assert.Equal(MessageCodec.Encode(page, Names), CompressedFrame.Open(masked, 1 << 20));
    }

    private static ReadOnlyMemory<byte> Send(GossipMessage message, bool takesMask)
    {
        using var key = P256Signer.Generate();
        var (encoder, outbox) = (new OutboundEncoder(new(1), new()), new Outbox());
        var hello = Handshake.Own(new(key.Self, 1, "test", ""), default, new()) with
        {
            Level = takesMask ? ProtocolLimits.Level : 0,
        };
        var said = MessageCodec.Encode(hello, null);
        var heard = MessageCodec.Decode(said, null, new GossipOptions());
        encoder.Heed((GossipMessage.Hello)((DecodeResult.Read)heard).Message);
        encoder.Say(message, Names, outbox);
        return outbox.Drain().OfType<Effect.Transmit>().Single().Frame.Join();
    }

    private GossipMessage.PullResponse PageOf(IEnumerable<Entry> entries) =>
        new(_log.Topic, 1, [.. entries], [], []);
}
