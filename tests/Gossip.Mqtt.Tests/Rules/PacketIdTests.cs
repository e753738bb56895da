using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;

namespace Gossip.Mqtt.Tests;

public sealed class PacketIdTests
{
    private static readonly SessionRecord Own = new(new("", "c"), Listener: 2, Connection: 900);

    private static readonly SessionRecord Ended = new(Own.Client, Listener: 1, Connection: 500)
    {
        HasUsedQos2 = true,
        Exchanges = new(Salt: 7, Block: 3)
        {
            IsComplete = true,
            SentCursor = "sent",
            Inbound = [(5, 0xABCD)],
            Outbound =
            [
                new(new(2, false, [9]) { PacketId = 97 }, IsReceived: false)
                {
                    HoldsCursor = true,
                    MessageId = "m",
                },
            ],
        },
        Fork = new(4) { Parent = 6, Removed = ["x"] },
    };

    [Fact]
    public void The_sections_keep_their_bytes_and_follow_those_that_older_nodes_read()
    {
        var plain = SessionRecordFormat.Encode(Ended with { Exchanges = null, Fork = null });
        var sections = Convert.FromHexString(
            "0A1E" + "070301" + "0473656E74" + "00" + "010500CDAB0000"
            + "01" + "0100" + "0109" + "6100" + "0001" + "016D" + "00" + "0000"
            + "0B06" + "040600" + "010178");
        byte[] bytes = [.. plain, .. sections];

        Assert.Equal(bytes, SessionRecordFormat.Encode(Ended));
        Assert.Equal(bytes, SessionRecordFormat.Encode(SessionRecordFormat.TryDecode(bytes)!));
        Assert.NotNull(SessionRecordFormat.TryDecode((byte[])[.. bytes, 200, 1, 0]));
    }

    [Fact]
    public void Another_listener_continues_the_exchanges_and_uses_its_own_block()
    {
        var continued = PacketIds.Continue(Own, Ended, Reach.Complete, []);

        Assert.Equal((1, 1), (continued.Inbound.Length, continued.Outbound.Length));
        Assert.Empty(continued.Doubted);
        Assert.NotEqual(
            PacketIds.Continue(Own with { Listener = 1 }, Ended, Reach.Complete, []).Block,
            continued.Block);
    }

    [Fact]
    public void Listeners_that_know_of_each_other_use_different_blocks()
    {
        var twin = Enumerable.Range(1, 100_000).Select(n => (long)n << 16)
            .First(listener => BlockOf(listener) == BlockOf(Own.Listener));

        Assert.NotEqual(BlockOf(twin, Own.Listener), BlockOf(Own.Listener, twin));

        static int BlockOf(long listener, params long[] others) => PacketIds
            .Continue(Own with { Listener = listener }, Ended, Reach.Partial, others).Block;
    }

    [Fact]
    public void A_record_of_the_older_release_has_its_ids_released()
    {
        var continued =
            PacketIds.Continue(Own, Ended with { Exchanges = null }, Reach.Complete, []);

        Assert.Equal(PacketIds.In(0), continued.Doubted);
        Assert.NotEqual(0, continued.Block);
    }
}
