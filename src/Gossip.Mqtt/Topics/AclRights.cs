namespace Gossip.Mqtt.Topics;

/// <summary>
/// A user's rules followed by one client's patterns. The first that matches a name decides. As in a
/// subscription, a leading wildcard does not match a name that begins with $.
/// </summary>
internal sealed record AclRights(UserRules User, AclRule[] Patterns)
{
    public bool Allows(string name) => Decide(User.Rules, name) ?? Decide(Patterns, name) ?? false;

    /// <summary>Whether an allowed filter overlaps this one before a denied one contains it.
    /// </summary>
    public bool AllowsSomeOf(string filter) => User.Rules.Concat(Patterns)
        .FirstOrDefault(rule => rule.IsAllowed
            ? TopicFilter.Overlaps(rule.Filter, filter)
            : TopicFilter.Matches(rule.Filter, filter)).IsAllowed;

    /// <summary>Whether these rights allow every name that the earlier ones allow.</summary>
    /// <remarks>A user can have thousands of rules, so only those that matter are compared.
    /// </remarks>
    public bool Includes(AclRights earlier)
    {
        var (after, before) = User.FindRulesAffectedSince(earlier.User);
        if (!AclComparison.Includes(Patterns, earlier.Patterns))
        {
            // The user's rules can make up for what the patterns have lost.
            after = Merge(after, User.FindOverlapping(earlier.Patterns));
            before = Merge(before, earlier.User.FindOverlapping(earlier.Patterns));
        }

        return AclComparison.Includes([.. after, .. Patterns], [.. before, .. earlier.Patterns]);
    }

    private static AclRule[] Merge(AclRule[] first, AclRule[] second) =>
        [.. first.Union(second).OrderBy(rule => rule.IsAllowed)];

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
