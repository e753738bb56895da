namespace Gossip.Mqtt.Topics;

/// <summary>
/// A user's rules followed by one client's patterns. The first that matches a name decides. As in a
/// subscription, a leading wildcard does not match a name that begins with $.
/// </summary>
/// <param name="User">All connections of the user share these. Denials must come first.</param>
/// <param name="Patterns">Denials must come first here too.</param>
internal sealed record AclRights(AclRule[] User, AclRule[] Patterns)
{
    public bool Allows(string name) => Decide(User, name) ?? Decide(Patterns, name) ?? false;

    /// <summary>Whether an allowed filter overlaps this one before a denied one contains it.
    /// </summary>
    public bool AllowsSomeOf(string filter) => User.Concat(Patterns)
        .FirstOrDefault(rule => rule.IsAllowed
            ? TopicFilter.Overlaps(rule.Filter, filter)
                && !TopicFilter.Excludes(rule.Filter, filter)
                && !TopicFilter.Excludes(filter, rule.Filter)
            : TopicFilter.Matches(rule.Filter, filter)).IsAllowed;

    private static bool? Decide(AclRule[] rules, string name)
    {
        foreach (var (filter, isAllowed) in rules)
        {
            if (TopicFilter.Matches(filter, name))
            {
                return isAllowed;
            }
        }

        return null;
    }
}
