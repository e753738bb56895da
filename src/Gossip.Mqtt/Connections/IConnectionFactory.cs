using System.IO.Pipelines;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;

namespace Gossip.Mqtt.Connections;

/// <summary>Creates the objects that serve one connection, in the order of their use.</summary>
internal interface IConnectionFactory
{
    ConnectScreen CreateScreen(ConnectionControl control, PipeReader input);

    SessionLifecycle CreateLifecycle(SessionHandover.Ticket ticket);

    PacketSender CreateSender(ActiveSession session, PipeWriter output);

    PublishBatcher CreateBatcher(
        ActiveSession session, PacketSender sender, Func<Task> recoverIfPaused,
        CancellationToken abort);

    SubscriptionChanges CreateSubscriptionChanges(ActiveSession session, PacketSender sender);

    EarlyMessages CreateEarlyMessages(
        ConnectionControl control, ConnectionTerms terms, DateTimeOffset? sentAt);
}
