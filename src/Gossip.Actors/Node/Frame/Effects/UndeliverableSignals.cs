namespace Gossip.Actors.Node.Frame.Effects;

/// <summary>Cleans up after a signal that reached no state machine.</summary>
internal sealed class UndeliverableSignals(
    ConnectionTable connections, NodeReports reports, PendingCalls calls, CarriedTopics topics)
{
    /// <summary>Returns received bytes to their session, or fails the call that waits.</summary>
    public void Handle(Signal signal) => Handle(signal, fault: null);

    /// <summary>As above, for a state machine that may be restarting after a fault.</summary>
    public void Handle(Signal signal, Exception? fault)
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
                Fail(call, fault);
                break;
            case Signal.SyncAsked(var call, _, _):
                Fail(call, fault);
                break;
        }
    }

    public void Fail(CallId call, Exception? fault) =>
        calls.Fail(call, fault is null ? CallErrors.Busy : CallErrors.WhileRestarting(fault));
}
