using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Administration;

/// <summary>A client that is connected or has a persistent session.</summary>
/// <param name="Record">Its record.</param>
/// <param name="Session">Null unless it is connected to this listener.</param>
internal sealed record KnownClient(SessionRecord Record, ActiveSession? Session)
{
    public ClientKey Key => Record.Client;
}
