namespace Gossip.Actors.Api.Contracts;

/// <summary>A kind of reader, with what an operator should do when one is stuck.</summary>
/// <param name="Noun">What operators call such a reader.</param>
/// <param name="Remedy">The likely cause and the remedy, in whole sentences.</param>
/// <param name="IsUnnamed">Whether it is missing from the lists of subscriptions and actors.
/// </param>
internal sealed record ReaderKind(string Noun, string Remedy, bool IsUnnamed = false)
{
    public static readonly ReaderKind Subscription = new(
        "subscription",
        "Its reader has not asked for the next message. Find out what its handler is waiting for, "
        + "or restart the reader.");

    public static readonly ReaderKind Reader = new(
        "reader",
        "The loop or stream has not asked for the next message. Find out what it is waiting for, "
        + "or dispose of the reader if it is no longer used.",
        IsUnnamed: true);

    public static readonly ReaderKind Feed = new(
        "feed",
        "Check that the actor answers each message with TopicFeed.Ack, and look for errors of the "
        + "store in the log.",
        IsUnnamed: true);

    public static readonly ReaderKind Mediator = new(
        "mediator subscriber",
        "The topic cannot be read. Look for errors of the store in the log.",
        IsUnnamed: true);

    public static readonly ReaderKind HttpStream = new(
        "HTTP stream",
        "The client is not reading from its connection. Resume or stop the client.",
        IsUnnamed: true);

    public static readonly ReaderKind TopicActor = new(
        "topic actor",
        "Its handler has not returned, or the actor keeps restarting. Look for its errors in the "
        + "log, and give the calls in its handler a timeout.");

    public static readonly ReaderKind SideEffects = new(
        "subscription",
        "OnStoredAsync of the entity class has not returned, or keeps failing. Look for its error "
        + "in the log, and check the service that it calls.");

    public static readonly ReaderKind Outbox = new(
        "outbox",
        "It cannot publish, or cannot use its journal. Look for its errors in the log, and check "
        + "the journal and the peers that must acknowledge its messages.");

    /// <summary>The noun at the start of a sentence.</summary>
    public string Title => char.ToUpperInvariant(Noun[0]) + Noun[1..];
}
