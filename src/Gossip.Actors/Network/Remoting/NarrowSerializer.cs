using System.Collections.Frozen;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Reads only those of Akka's own small messages with which systems find actors and check that they
/// live. It replaces a serializer that also reads failures, routers and configurations: for a
/// failure, that one calls the constructor of whatever type the peer names.
/// </summary>
internal sealed class NarrowSerializer(ExtendedActorSystem owner)
    : SerializerWithStringManifest(owner)
{
    /// <summary>Identify and its answer, an actor's path, heartbeats and their answers.</summary>
    private static readonly FrozenSet<string> Read =
        new[] { "ID", "AID", "AR", "RWHB", "RWHR" }.ToFrozenSet(StringComparer.Ordinal);

    private readonly MiscMessageSerializer _wide = new(owner);

    public override int Identifier => 16;

    public override string Manifest(object o) => _wide.Manifest(o);

    public override byte[] ToBinary(object obj) => _wide.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (Read.Contains(manifest))
        {
            return _wide.FromBinary(bytes, manifest);
        }

        PeerConnections.Of(system)?.CountDropped();
        throw new SerializationException(
            $"Messages with the manifest '{manifest}' are not accepted.");
    }
}
