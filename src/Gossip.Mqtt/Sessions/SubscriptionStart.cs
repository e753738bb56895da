using Gossip.Actors;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>The messages that preceded a subscription, in a form that is valid on every node.
/// </summary>
/// <param name="Cursor">Covers those messages.</param>
/// <param name="End">A position on this node that comes after all of them.</param>
internal sealed record SubscriptionStart(string Cursor, MessagePosition End = default)
{
    /// <summary>Set if the cursor comes from a session's record.</summary>
    public ResolvedStart? Resolved { get; init; }

    /// <summary>Whether a session's own cursor has made this start unnecessary.</summary>
    public bool IsPassedBy(TopicPlace progress) =>
        progress.IsAfter(End) || progress.Cursor == Cursor;
}
