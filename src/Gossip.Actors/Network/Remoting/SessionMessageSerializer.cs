using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Serializer of <see cref="SessionMessage"/>s. Akka.Remote's codec copies a message three times on
/// each side, so bodies travel beside it: this serializer returns a placeholder, and the transport
/// sends and receives the body in a frame of its own (see <see cref="Association"/>).
/// </summary>
internal abstract class SessionMessageSerializer(
    ExtendedActorSystem system, PeerConnections? connections) : SerializerWithStringManifest(system)
{
    public const int Id = 7701;

    /// <summary>Size of the placeholder, where the receiving side puts the body's number.</summary>
    public const int PlaceholderBytes = 16;

    private static readonly byte[] Placeholder = new byte[PlaceholderBytes];

    [ThreadStatic]
    private static SessionMessage? _serialized;

    public override int Identifier => Id;

    public override string Manifest(object o) => ((SessionMessage)o).Name;

    public override byte[] ToBinary(object obj)
    {
        _serialized = (SessionMessage)obj;
        return Placeholder;
    }

    public override object FromBinary(byte[] bytes, string manifest) =>
        connections?.TakeBody(bytes) is var (origin, body)
            ? new SessionMessage(manifest, body) { Origin = origin }
            : throw new SerializationException(
                $"The message '{manifest}' arrived without its body.");

    /// <summary>
    /// The message that was serialized last on this thread. Akka.Remote's writer serializes and
    /// writes in one go, so its transport finds here what it is writing.
    /// </summary>
    public static SessionMessage? TakeSerialized()
    {
        var message = _serialized;
        _serialized = null;
        return message;
    }
}
