namespace Gossip.EntityFrameworkCore;

/// <summary>The row through which instances take turns in publishing to one topic.</summary>
public class OutboxTopic : ImmutableRow
{
    /// <summary>The topic, as the application has named it.</summary>
    public virtual required string Topic { get; init; }

    /// <summary>
    /// The DID of the node that is publishing, or null. It begins with "stopped" if the last
    /// publisher has stopped cleanly.
    /// </summary>
    public virtual string? Owner { get; init; }

    /// <summary>Rises with every change, which shows that the owner is making progress.</summary>
    public virtual long Version { get; init; }

    /// <summary>Stands for the messages whose rows have been deleted.</summary>
    public virtual string OrderToken { get; init; } = "";
}
