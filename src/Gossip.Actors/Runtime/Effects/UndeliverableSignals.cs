using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Cleans up after a signal that reached no state machine.</summary>
internal sealed class UndeliverableSignals(
    ConnectionTable connections, NodeReports reports, PendingCalls calls, CarriedTopics topics)
{
    /// <summary>Returns received bytes to their session, or fails the call that waits.</summary>
    public void Handle(Signal signal)
    {
        switch (signal)
        {
            case Signal.Received(var link, _, var message, var bytes):
                connections.GiveBack(link, bytes);

                // Peers go on sending until they hear that the topic was left.
                if (Routing.Of(signal).Some is not [MachineId.Topic(var topic)]
                    || !topics.IsStopped(topic))
                {
                    reports.CountMailboxDrop($"{link}: {message.GetType().Name} dropped");
                }

                break;
            case Signal.Called { Call: var call }:
                calls.Fail(call, CallErrors.Busy);
                break;
            case Signal.SyncAsked(var call, _, _):
                calls.Fail(call, CallErrors.Busy);
                break;
        }
    }
}
