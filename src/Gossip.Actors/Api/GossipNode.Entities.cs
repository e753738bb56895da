using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.Growth;
using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors;

/// <summary>What replicated entities need of their node, beside its public operations.</summary>
public sealed partial class GossipNode
{
    internal EntityFaults EntityFaults => _features.Entities.Faults;

    internal CheckpointKeeper Checkpoints => _features.Entities.Checkpoints;

    internal IEnumerable<TopicName> OwnedTopics =>
        _node.Topics.Carried.Select(topic => topic.Name).Where(name => !name.IsPublic);

    /// <summary>A topic with an owner is not found by its name: it must be carried.</summary>
    internal Task JoinByNameAsync(TopicName topic, CancellationToken stop) =>
        JoinForUseAsync(topic.IsPublic ? topic : new TopicRef(IdOf(topic), topic), stop);

    /// <inheritdoc cref="OnDemandActors.Add"/>
    internal void NoteOnDemand(TopicName topic, string name, Action stopped) =>
        _features.Removal.OnDemand.Add(topic, name, stopped);

    /// <inheritdoc cref="GrowthWarnings"/>
    internal Task<List<(TopicName? Topic, string Text)>> GrowthWarningsAsync(
        CancellationToken stop) => GrowthWarnings.ReadAsync(
        DeletesFrom, _node.StoreAccess, _node.Outputs.Status, _node.Outputs.Watermarks,
        _node.Topics, _features.Growth, stop);

    /// <summary>The one owned topic that a name can mean; null if it is public or unclear.
    /// </summary>
    internal TopicName? ResolveLabel(TopicName label) =>
        _node.Topics.IsOnlyLabel(label) ? _node.Topics.Labels.OnlyTopicWith(label) : null;

    /// <inheritdoc cref="TopicActorsFeature.ThrowIfStarting"/>
    internal void ThrowIfActorsAreStarting(TopicName topic) =>
        _features.TopicActors.ThrowIfStarting(topic);

    /// <summary>Whether a connected or absent peer runs release 0.6.0.</summary>
    internal bool KnowsFormerPeer => _node.Outputs.Facts is var facts
        && facts.Connected.Concat(facts.Absent).Any(peer => peer.Level == 1);

    /// <exception cref="GossipException">topic-unknown.</exception>
    internal EntityTopic EntityTopicOf(TopicName topic) => new(
        GetTopic(topic), Did, _node.StoreAccess, _node.Outputs, _node.Messaging.Publisher,
        _node.Messaging.PeerWait,
        _node.Administration.Topics, _node.Conditions, Seats?.Others);
}
