namespace Gossip.Actors.Api.Packages;

/// <summary>Lets the inbox recognize repeats, and keep them from a handler.</summary>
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

    /// <summary>Gives the handler of a batch only the messages with these indexes.</summary>
    public static void Select(MessageContext context, IReadOnlyList<int> indexes) =>
        context.Selected = indexes;
}
