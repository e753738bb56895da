namespace Gossip.Actors.Node.Sessions.Direct;

/// <summary>
/// Gets the direct messages of a topic. It is called by session actors, so it must neither block
/// nor run the application's code.
/// </summary>
internal interface IDirectRecipient
{
    void Receive(Payload message, IDirectRoute sender);

    /// <summary>Is called when a limit has deleted messages, before any later one arrives.
    /// </summary>
    void NoteLoss();
}
