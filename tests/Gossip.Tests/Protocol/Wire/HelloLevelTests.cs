using Google.Protobuf;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests.Protocol;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Wire;

/// <summary>How a hello tells how much of the protocol its sender implements.</summary>
public sealed class HelloLevelTests
{
    private static readonly GossipMessage.Hello Own =
        Handshake.Own(new(Some.Author(1), 1, "test", ""), default, new());

    [Theory]
    [InlineData(false, false, 0, 0, false)] // samples/peer.py
    [InlineData(false, true, 0, 0, false)]
    [InlineData(true, false, 0, 0, true)] // Releases 0.1.0 to 0.5.0
    [InlineData(true, true, 0, 1, false)] // Release 0.6.0
    [InlineData(false, false, 1, 1, false)]
    [InlineData(true, false, 7, 7, false)]
    public void The_level_follows_from_the_number_and_two_flags(
        bool tracesEntries, bool readsForkEvidence, uint sent, uint level, bool isOutdated)
    {
        var frame = FrameOf(Own with { Level = 0 });
        (frame.Hello.TracesEntries, frame.Hello.ReadsForkEvidence, frame.Hello.Level) =
            (tracesEntries, readsForkEvidence, sent);

        var read = MessageCodec.Decode(frame.ToByteArray(), null, new GossipOptions());

        Assert.Equal(
            Own with { Level = level, IsOutdated = isOutdated },
            Assert.IsType<DecodeResult.Read>(read).Message);
    }

    [Fact]
    public void A_node_sends_the_version_and_all_flags_that_release_0_6_0_reads()
    {
        int[] flags =
            [9, 12, 13, 14, 15, 17, 23, 24, 25, 26, 30, 31, 33, 34, 40, 41, 47, 48, 61, 62];

        var hello = FrameOf(Own).Hello;

        Assert.Equal((1u, 2u), (hello.Version, hello.Level));
        Assert.All(flags, flag => Assert.True(
            (bool)Proto.Hello.Descriptor.FindFieldByNumber(flag).Accessor.GetValue(hello)));
    }

    private static Proto.Frame FrameOf(GossipMessage.Hello hello) =>
        Proto.Frame.Parser.ParseFrom(MessageCodec.Encode(hello, null));
}
