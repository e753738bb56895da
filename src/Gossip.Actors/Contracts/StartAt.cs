namespace Gossip.Actors;

/// <summary>Where a reader starts in a topic.</summary>
public abstract record StartAt
{
    private protected StartAt()
    {
    }

    /// <summary>Starts with the oldest message that the node holds.</summary>
    public static StartAt Beginning { get; } = new Oldest();

    /// <summary>Starts with the next message that arrives after the first read begins.</summary>
    public static StartAt Now { get; } = new Next();

    /// <summary>Starts after a message. A position is valid on one node only.</summary>
    public static StartAt After(MessagePosition position) => new AfterPosition(position);

    internal sealed record Oldest : StartAt;

    internal sealed record Next : StartAt;

    internal sealed record AfterPosition(MessagePosition Position) : StartAt;

    internal sealed record AtOffset(MessageOffset Offset) : StartAt;
}
