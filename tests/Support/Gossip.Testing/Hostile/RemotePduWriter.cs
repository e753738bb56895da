using Google.Protobuf;
using Gossip.Actors.Network.Remoting;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Tests.Hostile;

/// <summary>
/// Protocol data units of Akka.Remote, written by hand: a peer may say in them what it likes.
/// Source: WireFormats.proto of Akka.NET 1.5.
/// </summary>
internal static class RemotePduWriter
{
    /// <summary>What Akka writes where a message needs no acknowledgement.</summary>
    public const ulong NoSequence = ulong.MaxValue;

    public static byte[] Associate(AkkaAddress origin, long uid) => Message(
        (2, Message(
            (1, 1UL),
            (2, Message(
                (1, Message(
                    (1, Text(origin.System)),
                    (2, Text(origin.Host)),
                    (3, (ulong)origin.Port!.Value),
                    (4, Text(origin.Protocol)))),
                (2, (long)uid))))));

    /// <summary>From one actor to another; a session's message has its body in the next frame.
    /// </summary>
    public static byte[] Envelope(
        string recipient, string sender, string manifest, byte[]? message = null,
        int serializerId = SessionMessageSerializer.Id, ulong sequence = NoSequence,
        long? acknowledged = null) => Message(
        (1, Message(
            (1, acknowledged is { } last ? Message((1, last)) : null),
            (2, Message(
                (1, Message((1, Text(recipient)))),
                (2, Message(
                    (1, message ?? new byte[SessionMessageSerializer.PlaceholderBytes]),
                    (2, (ulong)serializerId),
                    (3, Text(manifest)))),
                (4, Message((1, Text(sender)))),
                (5, (long)sequence))))));

    private static byte[] Text(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    /// <summary>Fields in order: bytes, a ulong as a varint, a long as eight bytes, or none.
    /// </summary>
    private static byte[] Message(params (int Field, object? Value)[] fields)
    {
        using var stream = new MemoryStream();
        using (var output = new CodedOutputStream(stream, leaveOpen: true))
        {
            foreach (var (field, value) in fields)
            {
                switch (value)
                {
                    case byte[] bytes:
                        output.WriteTag(field, WireFormat.WireType.LengthDelimited);
                        output.WriteBytes(ByteString.CopyFrom(bytes));
                        break;
                    case ulong number:
                        output.WriteTag(field, WireFormat.WireType.Varint);
                        output.WriteUInt64(number);
                        break;
                    case long fixed64:
                        output.WriteTag(field, WireFormat.WireType.Fixed64);
                        output.WriteFixed64((ulong)fixed64);
                        break;
                }
            }
        }

        return stream.ToArray();
    }
}
