using System.Collections.Immutable;
using Gossip.Actors.Features.Trust.Rules;

namespace Gossip.Actors.Features.Trust;

/// <summary>
/// A topic whose members this node admits and removes by trust, as its owner or as a delegate.
/// Scores count from the owner's viewpoint.
/// </summary>
internal sealed record GatedTopic(TopicName Name, Did Owner, TrustGateOptions Rules);

/// <summary>The topics whose members trust decides, and commands to change them.</summary>
internal interface IGatedTopics
{
    /// <summary>
    /// Completes when topics, rules or members may have changed. Take this task before you look.
    /// </summary>
    Task NextChange { get; }

    ImmutableArray<GatedTopic> Topics { get; }

    /// <summary>The current members, according to the policy log held here.</summary>
    /// <exception cref="GossipException">Not now; it is tried again.</exception>
    Task<ImmutableArray<GateMember>> MembersAsync(TopicName topic, CancellationToken stop);

    /// <summary>
    /// Publishes an invitation; <see cref="MembersAsync"/> includes it when the task completes.
    /// Does nothing if the identity is already invited.
    /// </summary>
    /// <exception cref="GossipException">Not now; it is tried again.</exception>
    Task InviteAsync(TopicName topic, Did who, CancellationToken stop);

    /// <summary>
    /// Publishes a revocation; <see cref="MembersAsync"/> reflects it when the task completes. Does
    /// nothing if the identity is already revoked.
    /// </summary>
    /// <exception cref="GossipException">Not now; it is tried again.</exception>
    Task RevokeAsync(TopicName topic, Did who, CancellationToken stop);
}
