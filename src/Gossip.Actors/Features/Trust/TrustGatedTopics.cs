using System.Collections.Immutable;
using Gossip.Actors.Features.Trust.Rules;
using Gossip.Actors.Trust;

namespace Gossip.Actors.Features.Trust;

/// <summary>The trust-gated topics whose policy this node may change.</summary>
internal sealed class TrustGatedTopics(
    CarriedTopics topics, TrustGatePolicies policies, TopicAdministration administration)
    : IGatedTopics
{
    public Task NextChange => policies.NextChange;

    public ImmutableArray<GatedTopic> Topics =>
    [
        .. from topic in topics.All
           let policy = policies.Of(topic.Id)
           where policy is { MayGovern: true, Owner: not null, Terms.Kind: TopicKind.TrustGated }
           select new GatedTopic(
               topic.Name, policy.Owner!, new(Score.Of(policy.Terms!.MinTrust))),
    ];

    /// <summary>Marks only members that trust admitted and that this node may revoke.</summary>
    public Task<ImmutableArray<GateMember>> MembersAsync(TopicName topic, CancellationToken stop) =>
        Task.FromResult<ImmutableArray<GateMember>>(
        [
            .. (policies.Of(topics.IdOf(topic))?.Members ?? [])
                .Select(m => new GateMember(m.Did, m.IsByTrust && m.MayRevoke)),
        ]);

    public Task InviteAsync(TopicName topic, Did who, CancellationToken stop) =>
        administration.GovernAsync(
            topic, new PolicyCommand.Invite(who, true, 0, "") { IsByTrust = true }, stop);

    public Task RevokeAsync(TopicName topic, Did who, CancellationToken stop) =>
        administration.GovernAsync(topic, new PolicyCommand.Revoke(who), stop);
}
