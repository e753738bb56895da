using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Applies the topic's policy: ends the logs that it revokes, and tells other state machines and
/// users what it allows.
/// </summary>
internal sealed class PolicyEnforcement(TopicState topic, LocalNode self)
{
    public const string OverQuota = "Its entities need more entries than "
        + "retention.topic-bytes-max allows, or those of all topics together more than bytes-max, "
        + "so this node has stopped replicating it. Raise the quota, or add the topic to "
        + "retention.protected. If gossip subscription lists entities/CLASS for a class that you "
        + "do not use, remove that subscription.";

    /// <summary>Until the policy arrives, only the founder is known, from the topic's name.
    /// </summary>
    private ReadAccess Invited => topic.Permissions.Owner is not null ? topic.Unconfirmed.Readers
        : topic.Name.Owner is { } founder ? ReadAccess.Of([founder])
        : ReadAccess.Nobody;

    /// <summary>Stops or resumes sharing the topic.</summary>
    public void FollowQuota(bool isExceeded, Outbox outbox)
    {
        topic.Next.ChangesRights |= isExceeded != topic.IsOverQuota;
        topic.IsOverQuota = isExceeded;
        if (isExceeded)
        {
            outbox.Add(new Effect.RecordLimitReached(
                LimitKind.StoredBytesPerTopic, 1, $"'{topic.Name}': {OverQuota}"));
        }
    }

    /// <summary>
    /// Ends held logs where the policy revokes them. If the id before the first revoked slot is not
    /// in memory, it is looked up in the store first.
    /// </summary>
    public void Revoke(Outbox outbox)
    {
        foreach (var state in topic.Logs.ReadOnlyValues)
        {
            var end = topic.Permissions.RulingOn(state.Log).End;
            if (end >= state.PolicyEnd)
            {
                if (state.ClosedAt is not null && topic.IsPolicyLog(state.Log))
                {
                    // What its digest shows past the end depends on the policy, too.
                    topic.Next.Touched.Add(state.Log);
                }

                continue;
            }

            var idBefore = end > 1 ? state.IdAt(end - 1) : null;
            if (end <= 1 || end > state.Holdings.Head || idBefore is not null)
            {
                topic.Revoke(topic.Logs[state.Log], end, idBefore);
            }
            else
            {
                var before = new SeqRange(end - 1, end - 1);
                topic.LookUp(state.Log, before, new LookupReason.OfRevocation(end), outbox);
            }
        }

        topic.Permissions.ClearCache();
    }

    /// <summary>
    /// Applies a revocation, now that the store returned the id before it, unless it has become
    /// void meanwhile.
    /// </summary>
    public void Conclude(Signal.HeadersLookedUp found, LookupReason.OfRevocation revocation)
    {
        if (topic.Logs.TryGetValue(found.Log, out var state) && revocation.End < state.PolicyEnd
            && topic.Permissions.RulingOn(found.Log).End <= revocation.End)
        {
            topic.Revoke(state, revocation.End, found.Headers.FirstOrDefault()?.Id);
        }
    }

    /// <summary>Tells other state machines with whom the topic is shared, and its terms.</summary>
    public void Tell(Outbox outbox)
    {
        var notices = topic.Permissions.Notices;
        outbox.Tell(new Signal.TopicCarried(topic.Id, topic.Name)
        {
            Readers = topic.IsOverQuota ? ReadAccess.Nobody : topic.Unconfirmed.Readers,
            Writers = topic.Permissions.Writers,
            Invited = Invited,
            Custodians = FindCustodians(),
            HasUnconfirmed = !topic.Unconfirmed.Keys.IsEmpty,
            Scope = topic.Scope,
            Limits = topic.AppliedLimits,
            Author = self.Did,
            FormerKeys = topic.Permissions.FormerKeysOf(self.Did),
            Policy = topic.Name.IsPublic ? [] : Durable(topic.Policy.All),
            Notices = notices?.ForOthersThan(topic.Permissions.Readers)
                .ToImmutableDictionary(n => n.Key, n => Durable(n.Value))
                .SetItems(PolicyForUnconfirmed()),
        });
        topic.IsScopeTold = topic.Permissions is { IsPublic: true } or { Terms: not null };
        TellTerms(outbox);
    }

    /// <summary>Tells members' addresses, and how long and how much may be kept.</summary>
    public void TellTerms(Outbox outbox)
    {
        if (!topic.Permissions.IsPublic)
        {
            outbox.Tell(new Signal.MemberAddresses(topic.Id, topic.Permissions.Addresses));
        }

        if (topic.Permissions.Terms is { } terms)
        {
            outbox.Tell(new Signal.RetentionTermsChanged(topic.Id, terms.Keep, terms.KeepBytes));
        }
    }

    /// <summary>Publishes the policy, before the command that changed it is answered.</summary>
    public void Show(Outbox outbox)
    {
        if (!topic.Permissions.IsPublic)
        {
            var view = PolicyView.Of(topic.Permissions, self.Did);
            view = view with { Acknowledgements = CheckpointAcknowledgements.Of(topic.Policy) };
            view = view.WithUnconfirmed(topic.Unconfirmed.Keys);
            view = topic.IsOverQuota ? view with { IsOverQuota = true, Problem = OverQuota } : view;
            outbox.Add(new Effect.Show(new StatusView.Policy(topic.Id, view)));
        }
    }

    private ReadAccess FindCustodians()
    {
        var custodians = ReadAccess.Of(topic.Permissions.Custodians);
        return topic.Name.IsPublic || custodians.Allow(self.Did) ? ReadAccess.Everyone : custodians;
    }

    private IEnumerable<KeyValuePair<Did, ImmutableArray<Entry>>> PolicyForUnconfirmed()
    {
        var policy = topic.Unconfirmed.Keys.IsEmpty ? [] : Durable(topic.Policy.All);
        return topic.Unconfirmed.Keys.Where(topic.Permissions.Readers.Allow)
            .Select(key => KeyValuePair.Create(key, policy));
    }

    /// <summary>No byte leaves this node before it is stored.</summary>
    private ImmutableArray<Entry> Durable(IEnumerable<Entry> entries) =>
        [.. entries.Except(topic.Next.Policies)];
}
