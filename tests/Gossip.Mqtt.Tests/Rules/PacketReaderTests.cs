using System.Buffers;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

public sealed class PacketReaderTests
{
    private const string Connect = "10 0E 0004 4D515454 05 02 0000 00 0001 61";

    [Theory]
    [InlineData("36 06 0001 61 0001 00", 0x81)] // QoS 3
    [InlineData("38 04 0001 61 00", 0x81)] // DUP with QoS 0
    [InlineData("30 04 0001 FF 00", 0x81)] // invalid UTF-8
    [InlineData("30 04 0001 00 00", 0x81)] // a null character
    [InlineData("32 06 0001 61 0000 00", 0x81)] // packet id 0
    [InlineData("30 08 0001 61 04 0101 0101", 0x81)] // a repeated property
    [InlineData("30 06 0001 61 02 1701", 0x81)] // a property of CONNECT
    [InlineData("80 07 0001 00 0001 61 00", 0x81)] // wrong flags
    [InlineData("82 07 0001 00 0001 61 03", 0x81)] // a subscription with QoS 3
    [InlineData("82 09 0001 02 0B00 0001 61 00", 0x81)] // subscription identifier 0
    [InlineData("82 03 0001 00", 0x81)] // no filter
    [InlineData("C0 01 00", 0x81)] // surplus bytes
    [InlineData("20 02 0000", 0x81)] // a server's packet
    [InlineData("30 FFFFFFFF", 0x81)] // a length of five bytes
    [InlineData("82 FFFFFF7F", 0x95)] // too large, which is known before the body arrives
    [InlineData(Connect, 0x82)]
    public void A_malformed_packet_is_refused(string packet, int reason) => Assert.Equal(
        reason, (int)Assert.Throws<MqttRefusalException>(() => Read(Connect + packet)).Reason);

    [Theory]
    [InlineData("C0 00", 0x82)]
    [InlineData("10 0D 0004 4D515454 03 02 0000 0001 61", 0x84)]
    [InlineData("10 0C 0004 4D515454 04 00 0000 0000", 0x85)]
    [InlineData("10 0E 0004 4D515454 05 03 0000 00 0001 61", 0x81)]
    [InlineData("10 11 0004 4D515454 05 02 0000 03 210000 0001 61", 0x81)]
    public void A_wrong_first_packet_is_refused(string packet, int reason) =>
        Assert.Equal(reason, (int)Assert.Throws<MqttRefusalException>(() => Read(packet)).Reason);

    [Fact]
    public void A_property_of_zero_differs_from_an_absent_one()
    {
        var packets = Read(Connect + "E0 07 00 05 1100000000" + "E0 01 00");
        Assert.Equal(
            [false, true, false],
            packets.Select(p => p.Properties.Has(MqttPropertyId.SessionExpiryInterval)));
    }

    [Fact]
    public void A_packet_is_returned_only_when_it_is_whole()
    {
        var publish = "30800100016100" + new string('7', 248);
        for (var length = 0; length < publish.Length; length += 2)
        {
            Assert.Single(Read(Connect + publish[..length]));
        }

        Assert.Equal(124, ((MqttPublishPacket)Read(Connect + publish)[1].Content).Payload.Length);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(701)]
    [InlineData(10_000)]
    public void The_payload_of_a_large_message_is_skipped_as_it_arrives(int pieceBytes)
    {
        var large = "32 8827 0001 61 0007 00" + string.Concat(Enumerable.Repeat("4002", 2497));
        var bytes = Convert.FromHexString(string.Concat($"{Connect} {large} C000".Split()));
        var reader = new PacketReader(1000);
        List<MqttPacket> packets = [];
        var buffer = ReadOnlySequence<byte>.Empty;

        foreach (var piece in bytes.Chunk(pieceBytes))
        {
            buffer = new((byte[])[.. buffer.ToArray(), .. piece]);

            // The payload looks like acknowledgements.
            Assert.Equal(0, reader.ReadPubAcks(ref buffer, new ushort[8]));
            while (reader.TryRead(ref buffer) is { } packet)
            {
                packets.Add(packet.Content);
            }

            Assert.InRange(buffer.Length, 0, 999);
        }

        Assert.True(packets is [_, MqttPublishPacket, MqttPingReqPacket]);
        var read = (MqttPublishPacket)packets[1];
        Assert.Equal(("a", 7, 0L), (read.Topic, (int)read.PacketIdentifier, read.Payload.Length));
    }

    private static List<ClientPacket> Read(string hex)
    {
        var bytes = new ReadOnlySequence<byte>(Convert.FromHexString(string.Concat(hex.Split())));
        var reader = new PacketReader(1000);
        var packets = new List<ClientPacket>();
        while (reader.TryRead(ref bytes) is { } packet)
        {
            packets.Add(packet);
        }

        return packets;
    }
}
