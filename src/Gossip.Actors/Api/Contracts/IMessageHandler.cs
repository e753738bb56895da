namespace Gossip.Actors;

/// <summary>Handles the messages that a consumer group gives to this instance.</summary>
/// <typeparam name="T">
/// A registered type or a base type of several, which selects the messages of those types; or
/// <see cref="string"/> or bytes, which select every message.
/// </typeparam>
public interface IMessageHandler<T>
    where T : notnull
{
    /// <summary>
    /// Handles a message. Returning acknowledges it. After an exception it is retried, and finally
    /// becomes a dead letter. A <see cref="PermanentFailureException"/> skips the retries. After a
    /// crash or a partition it may be delivered again.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellationToken">
    /// Is canceled if the handler is still running some time after its worker began to leave.
    /// </param>
    Task HandleAsync(Message<T> message, CancellationToken cancellationToken);
}
