using System.Text;
using Google.Protobuf;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// One protocol data unit of Akka.Remote, as far as the transport needs it: sender, recipient and
/// message. Nothing is copied or decoded. Source: WireFormats.proto of Akka.NET 1.5.
/// </summary>
internal readonly record struct RemotePdu
{
    /// <summary>Sequence number of a message that needs no acknowledgement.</summary>
    private const ulong NoSequence = ulong.MaxValue;

    /// <summary>
    /// The acknowledgement "all up to -1". After each reconnection Akka.Remote (1.5.75) puts it on
    /// its next message, whatever that is: see
    /// tests/Tools/upstream/akka-remote-ack-after-reconnect.sh.
    /// </summary>
    private static ReadOnlySpan<byte> NothingReceived =>
        [9, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff];

    public RemotePduKind Kind { get; private init; }

    /// <summary>The node that claims to associate; null for every other kind.</summary>
    public AkkaAddress? Origin { get; private init; }

    /// <summary>
    /// Number of the actor system that associates, drawn at its start; 0 for other kinds.
    /// </summary>
    public ulong OriginUid { get; private init; }

    /// <summary>The path of an envelope's recipient, with its address; in UTF-8.</summary>
    public ReadOnlyMemory<byte> Recipient { get; private init; }

    public ReadOnlyMemory<byte> Sender { get; private init; }

    /// <summary>The message as the sender serialized it.</summary>
    public ReadOnlyMemory<byte> Message { get; private init; }

    public int SerializerId { get; private init; }

    /// <summary>The manifest, in UTF-8; for a session's message, its name.</summary>
    public ReadOnlyMemory<byte> Manifest { get; private init; }

    /// <summary>Whether Akka.Remote resends the message until it is acknowledged.</summary>
    public bool IsReliable { get; private init; }

    /// <summary>Whether the envelope also acknowledges such messages of the other side.</summary>
    public bool Acknowledges { get; private init; }

    public bool IsSessionMessage =>
        Kind == RemotePduKind.Envelope && SerializerId == SessionMessageSerializer.Id;

    /// <exception cref="FormatException">No message of Akka.Remote's.</exception>
    public static RemotePdu Read(ReadOnlyMemory<byte> bytes)
    {
        var message = new Fields(bytes);
        return message[2] is { IsEmpty: false } instruction
            ? ReadInstruction(new(instruction))
            : ReadEnvelope(new(message[1]));
    }

    private static RemotePdu ReadInstruction(Fields instruction)
    {
        var kind = instruction.Varint(1) switch
        {
            1 => RemotePduKind.Associate,
            3 => RemotePduKind.Heartbeat,
            _ => RemotePduKind.Disassociate,
        };
        if (kind != RemotePduKind.Associate)
        {
            return new() { Kind = kind };
        }

        var handshake = new Fields(instruction[2]);
        return new()
        {
            Kind = kind,
            Origin = ReadAddress(new(handshake[1])),
            OriginUid = handshake.Fixed64(2),
        };
    }

    private static AkkaAddress ReadAddress(Fields address) => new(
        Text(address[4]), Text(address[1]), Text(address[2]), (int)address.Varint(3));

    private static RemotePdu ReadEnvelope(Fields container)
    {
        if (container[2].IsEmpty)
        {
            return new() { Kind = RemotePduKind.Acknowledgement };
        }

        var envelope = new Fields(container[2]);
        var payload = new Fields(envelope[2]);
        return new()
        {
            Kind = RemotePduKind.Envelope,
            Recipient = new Fields(envelope[1])[1],
            Sender = new Fields(envelope[4])[1],
            Message = payload[1],
            SerializerId = (int)payload.Varint(2),
            Manifest = payload[3],
            IsReliable = envelope.Fixed64(5) != NoSequence,
            Acknowledges = container.Has(1) && !container[1].Span.SequenceEqual(NothingReceived),
        };
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    /// <summary>
    /// The fields 1 to 5 of a protobuf message. A parser takes the last of a field that comes
    /// twice, or merges both, and passes over one of another type, so these are refused: what was
    /// checked here must be what Akka reads.
    /// </summary>
    private readonly struct Fields
    {
        private readonly FieldValues _values;

        public Fields(ReadOnlyMemory<byte> message)
        {
            var reader = new ProtobufReader(message);
            var seen = 0;
            while (reader.Next())
            {
                if (reader.Field > FieldValues.Count)
                {
                    continue;
                }

                var bit = 1 << reader.Field;
                if ((seen & bit) != 0)
                {
                    throw new FormatException($"Field {reader.Field} occurs twice.");
                }

                seen |= bit;
                _values[reader.Field - 1] = reader.IsBytes
                    ? new(reader.Type, reader.Bytes, 0)
                    : new(reader.Type, default, reader.Number);
            }
        }

        public ReadOnlyMemory<byte> this[int field] =>
            As(WireFormat.WireType.LengthDelimited, field).Bytes;

        public bool Has(int field) => _values[field - 1].Type is not null;

        public ulong Varint(int field) => As(WireFormat.WireType.Varint, field).Number;

        public ulong Fixed64(int field) => As(WireFormat.WireType.Fixed64, field).Number;

        private FieldValue As(WireFormat.WireType type, int field) =>
            _values[field - 1] is var value && (value.Type ?? type) == type
                ? value
                : throw new FormatException($"Field {field} has the unexpected type {value.Type}.");
    }

    /// <summary>Value of a field; the type is null when the field is absent.</summary>
    private readonly record struct FieldValue(
        WireFormat.WireType? Type, ReadOnlyMemory<byte> Bytes, ulong Number);

    [System.Runtime.CompilerServices.InlineArray(Count)]
    private struct FieldValues
    {
        public const int Count = 5;

        private FieldValue _first;
    }
}

/// <summary>Kinds of protocol data units of Akka.Remote.</summary>
internal enum RemotePduKind
{
    /// <summary>A message from one actor to another.</summary>
    Envelope,

    /// <summary>Acknowledgement of messages that Akka.Remote resends.</summary>
    Acknowledgement,

    /// <summary>The first unit of every association, both ways.</summary>
    Associate,

    Disassociate,

    Heartbeat,
}
