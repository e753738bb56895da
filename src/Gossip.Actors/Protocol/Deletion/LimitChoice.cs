namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Keeps <see cref="TopicState.Limits"/> and <see cref="TopicState.AppliedLimits"/> up to date.
/// </summary>
internal sealed class LimitChoice(TopicState topic, GossipOptions options, Did self)
{
    /// <summary>What a library has declared for the topic, if anything.</summary>
    public TopicLimits? Declared { get; set; }

    /// <summary>
    /// Chooses the limits again after a declaration, or after a change of the policy, which decides
    /// whether <c>@hub</c> matches. Returns whether they have changed.
    /// </summary>
    public bool Update()
    {
        var (before, terms) = (topic.AppliedLimits, topic.Permissions.Terms);
        topic.Limits = ChosenLimits.Of(topic.Name, options.Retention.Topics, Declared, IsOfHub);
        var ofPolicy = new KeepBounds(terms?.Keep ?? default, terms?.KeepBytes ?? 0);
        var applied = AppliedLimits.Of(options.Retention, topic.Name, topic.Limits, ofPolicy);
        topic.AppliedLimits = topic.Name.IsInMemory
            ? applied with { InMemory = MemoryLimits.Of(topic, options) }
            : applied;
        return topic.AppliedLimits != before;
    }

    private bool IsOfHub(TopicName name) => topic.Permissions.Owner == self
        || (name.Owner is { } owner && (owner == self || options.JoinOffersFrom.Contains(owner)));
}
