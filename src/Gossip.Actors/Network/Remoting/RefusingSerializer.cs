using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Refuses messages whose sender names their type. It replaces serializers that would create such
/// objects: a peer chooses the serializer by its number, whatever is bound to it here.
/// </summary>
internal abstract class RefusingSerializer(ExtendedActorSystem owner)
    : SerializerWithStringManifest(owner)
{
    /// <summary>Returns an empty string, so that not even the named type is looked up.</summary>
    public override string Manifest(object o) => "";

    public override byte[] ToBinary(object obj) => throw new SerializationException(
        $"{obj.GetType()} cannot be sent because no serializer is bound to it, and serializers "
        + "that send type names are disabled. Bind one in akka.actor.serialization-bindings.");

    public override object FromBinary(byte[] bytes, string manifest)
    {
        PeerConnections.Of(system)?.CountDropped();
        throw new SerializationException("Polymorphic messages are not accepted.");
    }

    /// <summary>Replaces Newtonsoft.Json, which follows $type.</summary>
    internal sealed class Json : RefusingSerializer
    {
        /// <summary>Takes the settings that Akka's reference configuration has for json.</summary>
        public Json(ExtendedActorSystem system, Config settings)
            : base(system) => ArgumentNullException.ThrowIfNull(settings);

        public override int Identifier => 1;
    }

    /// <summary>
    /// Replaces Akka's serializer for Protobuf messages of users: it creates an instance of any
    /// type that the manifest names before it checks that this is a Protobuf message at all.
    /// </summary>
    internal sealed class Proto(ExtendedActorSystem system) : RefusingSerializer(system)
    {
        public override int Identifier => 2;
    }

    /// <summary>Replaces remote deployment: any actor type, with any arguments.</summary>
    internal sealed class Daemon(ExtendedActorSystem system) : RefusingSerializer(system)
    {
        public override int Identifier => 3;
    }

    /// <summary>
    /// Replaces the serializer of supervision messages: untrusted-mode drops Terminate alone, and a
    /// peer that may suspend or restart any actor here can halt the node.
    /// </summary>
    internal sealed class Supervision(ExtendedActorSystem system) : RefusingSerializer(system)
    {
        public override int Identifier => 22;
    }
}
