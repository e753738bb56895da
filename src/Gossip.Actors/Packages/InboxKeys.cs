namespace Gossip.Actors.Packages;

/// <summary>Lets the inbox share its records with workers of release 0.6.0.</summary>
internal static class InboxKeys
{
    /// <inheritdoc cref="Message{T}.KeyOfContent"/>
    public static string? SecondKeyOf<T>(Message<T> message)
        where T : notnull => message.KeyOfContent;
}
