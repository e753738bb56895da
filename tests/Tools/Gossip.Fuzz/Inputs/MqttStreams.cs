using System.Buffers;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Fuzz.Inputs;

/// <summary>Generates and mutates all the bytes that an MQTT client sends.</summary>
internal static class MqttStreams
{
    private static readonly string[] Names = ["a", "a/b", "/", "$x/y", "v1.0/Hall 2/é"];
    private static readonly string[] Filters =
        [.. Names, "#", "+/b", "a/#", "$share/g/a/+", "$SYS/#"];

    public static IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var version = random.Next(2) == 0
                ? Pick(random, MqttProtocolVersion.V310, MqttProtocolVersion.V311)
                : MqttProtocolVersion.V500;
            var isBridge = version != MqttProtocolVersion.V500 && random.Next(4) == 0;
            var codec = MqttPacketFormatterAdapter.GetMqttPacketFormatter(version, new(256, 4096));
            yield return [.. Enumerable.Range(0, random.Next(1, 8))
                .Select(i => i == 0 ? DrawConnect(random, isBridge) : DrawPacket(random))
                .Select(codec.Encode)
                .SelectMany(encoded => encoded.Packet.Concat(encoded.Payload.ToArray()))];
        }
    }

    /// <summary>Most changes keep the packets' lengths right, to get past the framing.</summary>
    public static byte[] Mutate(byte[] input, byte[] other, Random random)
    {
        var packets = Split(input);
        var donors = Split(other);
        if (packets.Count == 0 || donors.Count == 0 || random.Next(4) == 0)
        {
            return Havoc.Mutate(input, other, random);
        }

        var index = random.Next(packets.Count);
        var donor = donors[random.Next(donors.Count)];
        var (header, body) = packets[index];
        switch (random.Next(4))
        {
            case 0:
                packets.Insert(index + 1, donor);
                break;
            case 1 when body.Length > 0:
                body[random.Next(body.Length)] = (byte)random.Next(random.Next(256) + 1);
                break;
            default:
                packets[index] = (header, Havoc.Mutate(body, donor.Body, random));
                break;
        }

        return Join(packets);
    }

    /// <summary>Returns the packets before the first incomplete one.</summary>
    public static List<(byte Header, byte[] Body)> Split(byte[] stream)
    {
        List<(byte, byte[])> packets = [];
        using var reader = new BinaryReader(new MemoryStream(stream));
        try
        {
            while (reader.BaseStream.Position < stream.Length)
            {
                var header = reader.ReadByte();
                var length = reader.Read7BitEncodedInt();
                if (length < 0 || length > stream.Length - reader.BaseStream.Position)
                {
                    break;
                }

                packets.Add((header, reader.ReadBytes(length)));
            }
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException)
        {
            // The length of the last packet is incomplete or too long.
        }

        return packets;
    }

    private static byte[] Join(List<(byte Header, byte[] Body)> packets)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        foreach (var (header, body) in packets)
        {
            writer.Write(header);
            writer.Write7BitEncodedInt(body.Length);
            writer.Write(body);
        }

        return stream.ToArray();
    }

    private static T Pick<T>(Random random, params T[] choices) =>
        choices[random.Next(choices.Length)];

    private static MqttQualityOfServiceLevel DrawQos(Random random) =>
        (MqttQualityOfServiceLevel)random.Next(3);

    private static MqttConnectPacket DrawConnect(Random random, bool isBridge) => new()
    {
        ClientId = Pick(random, "1", "one", "two/#"),
        CleanSession = Pick(random, true, false),
        TryPrivate = isBridge,
        KeepAlivePeriod = Pick<ushort>(random, 0, 600),
        SessionExpiryInterval = Pick(random, 0u, 60u, uint.MaxValue),
        ReceiveMaximum = Pick<ushort>(random, 0, 1),
        MaximumPacketSize = Pick(random, 0u, 200u),
        Username = "u",
        Password = [1],
        WillFlag = Pick(random, true, false),
        WillTopic = Pick(random, Names),
        WillMessage = Pick<byte[]>(random, [], [1]),
        WillQoS = DrawQos(random),
        WillRetain = Pick(random, true, false),
        WillDelayInterval = Pick(random, 0u, uint.MaxValue),
        WillMessageExpiryInterval = Pick(random, 0u, uint.MaxValue),
        WillContentType = Pick(random, null, "t"),
    };

    private static MqttPacket DrawPacket(Random random)
    {
        var id = (ushort)random.Next(1, 4);
        return random.Next(14) switch
        {
            0 => new MqttPubAckPacket { PacketIdentifier = id },
            1 => new MqttPubRecPacket { PacketIdentifier = id },
            2 => new MqttPubRelPacket { PacketIdentifier = id },
            3 => new MqttPubCompPacket { PacketIdentifier = id },
            4 => MqttPingReqPacket.Instance,
            5 => new MqttDisconnectPacket { SessionExpiryInterval = Pick(random, 0u, 9u) },
            6 => new MqttUnsubscribePacket
            {
                PacketIdentifier = id,
                TopicFilters = [Pick(random, Filters)],
            },
            < 10 => DrawSubscribe(random, id),
            _ => DrawPublish(random, id),
        };
    }

    private static MqttSubscribePacket DrawSubscribe(Random random, ushort id) => new()
    {
        PacketIdentifier = id,
        SubscriptionIdentifier = Pick(random, 0u, 300u),
        TopicFilters = [.. random.GetItems(Filters, 2).Select(filter =>
            new MqttTopicFilter { Topic = filter, QualityOfServiceLevel = DrawQos(random) })],
    };

    private static MqttPublishPacket DrawPublish(Random random, ushort id)
    {
        var qos = DrawQos(random);
        return new()
        {
            QualityOfServiceLevel = qos,
            PacketIdentifier = qos == 0 ? default : id,
            Topic = Pick(random, Names),
            PayloadSegment = Pick<byte[]>(random, [], [1, 2, 3]),
            Retain = Pick(random, true, false),
            TopicAlias = Pick<ushort>(random, 0, 1),
            MessageExpiryInterval = Pick(random, 0u, uint.MaxValue),
            ContentType = Pick(random, null, "text/plain"),
            ResponseTopic = Pick(random, null, "r"),
            CorrelationData = Pick<byte[]?>(random, null, [0]),
            UserProperties = [new("gossip-key", "\"é"u8.ToArray().AsMemory())],
        };
    }
}
