using Gossip.Actors;

namespace Gossip.Mqtt.Messages;

/// <summary>A message with its place in the topic.</summary>
internal sealed record PlacedMessage(Publication Content, TopicPlace Before, TopicPlace After)
{
    /// <summary>
    /// The current retained value, if this message arrived after it but is older. Subscribers get
    /// both, so that they end with the right one.
    /// </summary>
    public Publication? Correction { get; init; }

    /// <summary>The current retained value, if it comes later but a pass leaves it out.</summary>
    public Publication? SkippedValue { get; init; }

    /// <summary>
    /// The current retained value, if it comes later. <c>Write</c> has only its slot, which tells
    /// whether a session will leave it out.
    /// </summary>
    public (Publication Value, Message<byte[]> Write)? LaterValue { get; init; }

    /// <summary>Whether it comes from the live reader, and not from a backlog.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether it comes from the memory topic, so that its places mean nothing.</summary>
    public bool IsFromMemory { get; private init; }

    /// <summary>Set if the message was published while its node was unreachable.</summary>
    public Lateness? Lateness { get; init; }

    /// <summary>The bytes that it keeps in memory, which include the previous message's.</summary>
    public int Size => field > 0 ? field : field = Content.Size + (Before.Last?.Value.Length ?? 0);

    public static PlacedMessage OfMemory(Publication content, Lateness? lateness) =>
        new(content, TopicPlace.Beginning, TopicPlace.Beginning)
        {
            IsFromMemory = true,
            Lateness = lateness,
        };
}
