using System.Buffers;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// The packets of an MQTT client. The result must not depend on how the bytes arrive, and each
/// accepted message must become a well-formed PUBLISH with the same content.
/// </summary>
internal sealed class MqttPacketsTarget : Target
{
    private const int PacketBytesMax = 4096;

    private static readonly byte[] Version5Connect =
        [0x10, 13, 0, 4, .. "MQTT"u8, 5, 2, 0, 0, 0, 0, 0];

    public override string Name => "mqtt-packets";

    /// <summary>A PUBLISH of five bytes becomes a message with a dictionary of headers.</summary>
    public override long Allowance(byte[] input) => (200L * input.Length) + (64 * 1024);

    public override IEnumerable<byte[]> Samples(Random random) => MqttStreams.Samples(random);

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        MqttStreams.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input) => () => Read(input, input.Length);

    public override string Judge(byte[] input, object? result)
    {
        var whole = (Result)result!;
        var inPieces = Read(input, pieceBytes: 1);
        if (whole.Ending != inPieces.Ending || whole.Messages.Count != inPieces.Messages.Count)
        {
            throw new BrokenPromiseException($"{whole.Ending}, but {inPieces.Ending} in pieces");
        }

        whole.Messages.ForEach(CheckDelivery);
        return whole.Ending;
    }

    private static Result Read(byte[] input, int pieceBytes)
    {
        var reader = new PacketReader(PacketBytesMax);
        List<ClientMessage> messages = [];
        ConnectionTerms? terms = null;
        var start = 0;
        try
        {
            for (var end = pieceBytes; start < input.Length && end <= input.Length; end++)
            {
                var buffer = new ReadOnlySequence<byte>(input.AsMemory(start..end));
                while (reader.TryRead(ref buffer) is { } packet)
                {
                    if (MessageIn(packet) is { } message)
                    {
                        messages.Add(message);
                    }
                }

                start = end - (int)buffer.Length;
            }
        }
        catch (MqttRefusalException e)
        {
            return new($"{e.Reason}", messages);
        }

        return input.Length - start < PacketBytesMax
            ? new(start == input.Length ? "packets" : "packets and a part", messages)
            : throw new BrokenPromiseException("the reader waits for a packet above its limit");

        ClientMessage? MessageIn(ClientPacket packet)
        {
            if (packet.Content is MqttConnectPacket connect)
            {
                ConnectionTerms.Check(connect);
                terms = new(packet, reader.IsVersion5, connect.ClientId, new(""), new());
                return terms.Will;
            }

            return packet.Content is MqttPublishPacket publish
                ? terms!.Publishing.Read(publish, packet.Properties)
                : null;
        }
    }

    private static void CheckDelivery(ClientMessage sent)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(Version5Connect);
        var stored = new Publication(sent.Name, sent.Payload, sent.Headers);
        var fields = new PublishFields(stored.Qos, false, null) { PacketId = (ushort)stored.Qos };
        stored.TryWrite(output, fields, new(IsVersion5: true, uint.MaxValue), default);
        var read = Read(output.WrittenSpan.ToArray(), output.WrittenCount);
        var isSame = read.Messages is [var received] && received.Name == sent.Name
            && received.Payload.Span.SequenceEqual(sent.Payload.Span)
            && PropertiesOf(received).SetEquals(PropertiesOf(sent));
        if (!isSame && output.WrittenCount <= PacketBytesMax)
        {
            throw new BrokenPromiseException($"a message changes on its way ({read.Ending})");
        }
    }

    /// <summary>The codec writes no empty property.</summary>
    private static HashSet<KeyValuePair<string, string>> PropertiesOf(ClientMessage message) =>
        [.. message.Headers.Where(h => h.Key != MqttHeaders.ClientId && h.Value.Length > 0)];

    private sealed record Result(string Ending, List<ClientMessage> Messages);
}
