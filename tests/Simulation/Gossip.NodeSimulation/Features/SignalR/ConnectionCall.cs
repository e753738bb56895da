namespace Gossip.NodeSimulation.SignalR;

/// <summary>A change of a connection's groups, or an invocation of its client.</summary>
internal sealed class ConnectionCall(Command step, Instance caller, TimeSpan at)
{
    public Command Step => step;

    public Instance Caller => caller;

    public TimeSpan At => at;

    public bool HasEnded { get; set; }

    public TimeSpan? SucceededAt { get; set; }

    /// <summary>A call that has failed precedes nothing, because it can still take effect.
    /// </summary>
    public bool Precedes(ConnectionCall other) => SucceededAt < other.At;
}
