namespace Gossip.Actors.Packages;

/// <summary>Lets the inbox share its records with workers of release 0.6.0.</summary>
internal static class InboxKeys
{
    /// <summary>
    /// Returns the keys under which a message is recorded: its idempotency key, and the one that
    /// release 0.6.0 computes if that is another.
    /// </summary>
    public static string[] Of<T>(Message<T> message)
        where T : notnull => message.KeyOfContent is { } former
        ? [message.IdempotencyKey, former]
        : [message.IdempotencyKey];
}
