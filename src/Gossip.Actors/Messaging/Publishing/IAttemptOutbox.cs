namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Takes the durable messages that a handler publishes, so that they are committed together with
/// its other changes. Thread-safe.
/// </summary>
internal interface IAttemptOutbox
{
    /// <summary>Adds all messages or none. Returns null if the attempt has ended.</summary>
    /// <exception cref="GossipException">A publish would refuse one of the messages.</exception>
    PublishReceipt[]? TryAdd(
        string topic, IEnumerable<(OutgoingMessage Message, PublishOptions Options)> messages);

    /// <summary>Adds the cancellation of a timer. Returns false if the attempt has ended.</summary>
    /// <param name="topic">The topic of the timer.</param>
    /// <param name="name">Its delay key or its message id.</param>
    /// <param name="wasWaiting">What the attempt itself has made of the timer, if anything.</param>
    bool TryCancel(string topic, string name, out bool? wasWaiting);
}
