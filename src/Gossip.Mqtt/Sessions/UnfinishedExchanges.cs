using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>What a connection leaves in its node's memory for the client's next one.</summary>
/// <param name="Inbound">The client's unreleased messages.</param>
/// <param name="Outbound">The messages that the client has not acknowledged.</param>
/// <param name="Sent">All earlier messages are finished or among those.</param>
internal sealed record UnfinishedExchanges(
    InboundExchanges Inbound, OutboundWindow Outbound, Bookmark Sent)
{
    /// <summary>Includes the objects around each message and id.</summary>
    public int EstimateBytes() => 1024 + (Sent.Last?.Value.Length ?? 0) + (32 * Inbound.Count)
        + Outbound.Messages.Sum(message => 1024 + message.Size);
}
