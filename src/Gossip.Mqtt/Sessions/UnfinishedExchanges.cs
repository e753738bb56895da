using System.Collections.Immutable;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>What a connection leaves to the client's next one.</summary>
/// <param name="Inbound">The client's unreleased messages.</param>
/// <param name="Outbound">The messages that the client has not acknowledged.</param>
/// <param name="Sent">All earlier messages are finished or among those.</param>
internal sealed record UnfinishedExchanges(
    InboundExchanges Inbound, OutboundWindow Outbound, TopicPlace Sent)
{
    /// <inheritdoc cref="StoredExchanges.Doubted"/>
    public ImmutableArray<ushort> Doubted { get; init; } = [];

    /// <inheritdoc cref="Session.DoubtedNames"/>
    public ImmutableArray<string> DoubtedNames { get; init; } = [];
}
