namespace Gossip.Actors.Node.Sessions.Direct;

/// <summary>Delivers messages to one process in order and at most once, without a log.</summary>
internal interface IDirectRoute
{
    Did Node { get; }

    bool IsConnected { get; }

    /// <summary>Copies the message, and does not wait for its delivery.</summary>
    void Send(Payload message);
}
