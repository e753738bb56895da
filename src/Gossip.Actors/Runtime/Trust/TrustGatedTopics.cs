using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Trust;

namespace Gossip.Actors.Runtime;

/// <summary>The trust-gated topics whose policy this node may change.</summary>
internal sealed class TrustGatedTopics(NodeCore node) : IGatedTopics
{
    public Task NextChange => node.Outputs.GatePolicies.NextChange;

    public ImmutableArray<GatedTopic> Topics =>
    [
        .. from topic in node.Topics.All
           let policy = node.Outputs.GatePolicies.Of(topic.Id)
           where policy is { MayGovern: true, Owner: not null, Terms.Kind: TopicKind.TrustGated }
           select new GatedTopic(
               topic.Name, policy.Owner!, new(Score.Of(policy.Terms!.MinTrust))),
    ];

    /// <summary>Marks only members that trust admitted and that this node may revoke.</summary>
    public Task<ImmutableArray<GateMember>> MembersAsync(TopicName topic, CancellationToken stop) =>
        Task.FromResult<ImmutableArray<GateMember>>(
        [
            .. (node.Outputs.GatePolicies.Of(node.Topics.IdOf(topic))?.Members ?? [])
                .Select(m => new GateMember(m.Did, m.IsByTrust && m.MayRevoke)),
        ]);

    public Task InviteAsync(TopicName topic, Did who, CancellationToken stop) =>
        node.GovernAsync(
            topic, new PolicyCommand.Invite(who, true, 0, "") { IsByTrust = true }, stop);

    public Task RevokeAsync(TopicName topic, Did who, CancellationToken stop) =>
        node.GovernAsync(topic, new PolicyCommand.Revoke(who), stop);
}
