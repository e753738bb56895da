namespace Gossip.Actors.Features.Delayed;

/// <summary>What the runners of all topics share.</summary>
/// <param name="Node">Publishes the messages.</param>
/// <param name="Context">Has the clock.</param>
/// <param name="Facts">Knows the peers that can hold copies.</param>
/// <param name="Gates">Knows whether a cancellation may have been missed.</param>
/// <param name="Permissions">Knows whose schedules count.</param>
internal sealed record ScheduleParts(
    GossipNode Node, NodeContext Context, NodeFacts Facts, ActionGates Gates,
    SchedulePermissions Permissions)
{
    private static readonly PublishOptions Alone = new() { NeedsNoStore = true };

    /// <summary>The wait is short, because it delays the next messages.</summary>
    private static readonly PublishOptions WithPeer =
        new() { Acks = Acks.Peers(1), AcksTimeout = TimeSpan.FromSeconds(1) };

    /// <summary>Keeps this node from publishing a message while it is being canceled.</summary>
    public MessageIdLocks Locks { get; } = new();

    /// <inheritdoc cref="ActionGates.PrepareAsync"/>
    public Task<bool> PrepareDueMessagesAsync(TopicRef topic, CancellationToken stop) =>
        Gates.PrepareAsync(CompanionTopics.SchedulesOf(topic.Id).Id, stop);

    /// <inheritdoc cref="ActionGates.Judge" path="/summary"/>
    public ActionVerdict JudgeDueMessages(TopicRef topic, bool preparesLater = false) =>
        Gates.Judge(
            CompanionTopics.SchedulesOf(topic.Id).Id, $"the due messages of topic '{topic.Name}'",
            preparesLater);

    /// <summary>
    /// If a peer learned only that a message is published, it would be lost with this node's disk.
    /// A seat has no disk of its own.
    /// </summary>
    public PublishOptions ChooseAcks(TopicId topic) =>
        !Context.Options.HasSeat
        && Facts.HasCountedPeer(CompanionTopics.SchedulesOf(topic).Id)
        && Facts.HasCountedPeer(topic)
            ? WithPeer
            : Alone;
}
