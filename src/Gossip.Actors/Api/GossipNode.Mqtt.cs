using Gossip.Actors.Api.Packages;

namespace Gossip.Actors;

public sealed partial class GossipNode
{
    internal MqttHooks Mqtt => _features.Mqtt;
}
