using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Sessions;

/// <summary>One filter of a session, with its options.</summary>
internal sealed record ClientSubscription(string Filter, int Qos)
{
    public bool NoLocal { get; init; }

    public bool RetainAsPublished { get; init; }

    /// <summary>The subscription identifier, or 0 for none.</summary>
    public uint Id { get; init; }

    /// <summary>
    /// The end of the topic when the client subscribed, so that a client that is catching up gets
    /// no older messages for it. It is not stored, because only this node understands it.
    /// </summary>
    public MessagePosition Since { get; init; }

    /// <summary>The stored form of <see cref="Since"/>, for a persistent session.</summary>
    public SubscriptionStart? Start { get; init; }

    /// <summary>When the client subscribed, counted from the start of the listener.</summary>
    public TimeSpan? MadeAt { get; init; }

    /// <summary>
    /// In a record, the name after which the client still lacks retained messages. It is empty if
    /// the client lacks all of them, and null if it lacks none.
    /// </summary>
    public string? RetainedAfter { get; init; }

    /// <summary>
    /// For a shared subscription, the cursor at which the client subscribed; otherwise empty. The
    /// session can outlast the group, which then begins here again instead of skipping messages.
    /// </summary>
    public string GroupStart { get; init; } = "";

    /// <summary>What the client has chosen besides the filter.</summary>
    public (int Qos, bool NoLocal, bool RetainAsPublished, uint Id) Options =>
        (Qos, NoLocal, RetainAsPublished, Id);

    public bool IsShared { get; } = TopicFilter.IsShared(Filter);

    /// <summary>Marks all retained messages as not sent. A shared subscription gets none.</summary>
    public ClientSubscription RestartScan() => IsShared ? this : this with { RetainedAfter = "" };

    /// <summary>Whether a message was published before the subscription began.</summary>
    /// <remarks>
    /// Lateness rests on clocks, which can be wrong, so it never costs a persistent session a
    /// message with QoS 1 or 2.
    /// </remarks>
    public bool BeganAfter(PlacedMessage message, bool isPersistent) =>
        (!message.IsFromMemory && BeganAfter(message.After))
        || (message.Lateness?.Includes(MadeAt) == true
            && (!isPersistent || Math.Min(Qos, message.Content.Qos) == 0));

    private bool BeganAfter(TopicPlace place) =>
        !place.IsAfter(Since) || Start?.Resolved?.Covers(place.Last!) == true;
}
