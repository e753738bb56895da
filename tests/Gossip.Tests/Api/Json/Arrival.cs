using Gossip.Actors;
using Gossip.Actors.Api.Contracts.Serialization;
using Gossip.Actors.Messaging.Publishing;

namespace Gossip.Tests.Library.Json;

internal static class Arrival
{
    /// <summary>Serializes a message as a publish does, and reads it as subscribers do.</summary>
    /// <exception cref="GossipException">The publish is refused.</exception>
    public static object Of(MessageTypes types, object message, Type declared)
    {
        var payload = BatchWriter.Serialize(message, declared, new(), types, default);

        // An error here is no refusal, so it must have another type.
        return types.FindFor(ContentTypes.Of(payload))!.Read(payload.Data)!;
    }
}
