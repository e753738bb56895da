namespace Gossip.EntityFrameworkCore;

/// <summary>A row that says that a consumer has handled a message.</summary>
public class InboxRecord : ImmutableRow
{
    /// <summary>The characters in each part of the key; more than a group's name has.</summary>
    internal const int LengthMax = 128;

    /// <summary>The name that was given to <c>HandleOnceAsync</c>.</summary>
    public virtual required string Consumer { get; init; }

    /// <summary>The idempotency key of the message, which differs between topics.</summary>
    public virtual required string IdempotencyKey { get; init; }

    /// <summary>When the message was handled, in Unix milliseconds.</summary>
    public virtual long HandledAt { get; init; }
}
