using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// The topics' policies as they are held here, by which trust admits and removes members.
/// </summary>
internal sealed class TrustGatePolicies
{
    private readonly ConcurrentDictionary<TopicId, PolicyView> _policies = new();
    private readonly Pulse _changes = new();

    /// <summary>
    /// Completes when the policy of a trust-gated topic changes; check every topic then.
    /// </summary>
    public Task NextChange => _changes.Next;

    public PolicyView? Of(TopicId topic) => _policies.GetValueOrDefault(topic);

    public void Set(TopicId topic, PolicyView policy)
    {
        var before = Of(topic);
        _policies[topic] = policy;
        if (TopicKind.TrustGated == policy.Terms?.Kind
            || TopicKind.TrustGated == before?.Terms?.Kind)
        {
            _changes.Beat();
        }
    }
}
