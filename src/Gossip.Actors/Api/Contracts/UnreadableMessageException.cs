namespace Gossip.Actors;

/// <summary>
/// Describes a message that a reader cannot convert to its type. The code is
/// <c>message-type-unknown</c> if the message names no type or one that is not registered, and
/// <c>message-unreadable</c> if its content does not fit the type.
/// </summary>
public sealed class UnreadableMessageException : GossipException
{
    internal UnreadableMessageException(
        GossipException reason, string? typeName, Message<ReadOnlyMemory<byte>> rawMessage)
        : base(reason.Code, reason.Message, reason.InnerException) =>
        (TypeName, RawMessage) = (typeName, rawMessage);

    /// <summary>The type that the content type names, or null if it names none.</summary>
    public string? TypeName { get; }

    /// <summary>The message as bytes. Acknowledge it to skip it permanently.</summary>
    public Message<ReadOnlyMemory<byte>> RawMessage { get; }

    internal bool IsTypeUnknown => Code == GossipErrorCodes.MessageTypeUnknown;

    /// <summary>The reason can quote a message, which must not forge a line of the log.</summary>
    internal string ReasonForLog =>
        string.Concat(Message.Take(500).Select(c => char.IsControl(c) ? ' ' : c));
}
