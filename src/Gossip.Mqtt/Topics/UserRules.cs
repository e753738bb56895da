namespace Gossip.Mqtt.Topics;

/// <summary>A user's own rules, which all connections of that user share. Thread-safe.</summary>
/// <param name="rules">The denials must come first.</param>
internal sealed class UserRules(AclRule[] rules)
{
    private volatile Change? _change;

    public AclRule[] Rules => rules;

    /// <summary>
    /// Returns those rules of both versions that can decide about a name that the user has lost.
    /// The result is remembered, because each connection of the user asks for it after a reload.
    /// </summary>
    public (AclRule[] After, AclRule[] Before) FindRulesAffectedSince(UserRules before)
    {
        var change = _change;
        if (change is null || change.Source != before.Rules)
        {
            var removed = before.Rules.Except(rules).Where(rule => rule.IsAllowed);
            var added = rules.Except(before.Rules).Where(rule => !rule.IsAllowed);
            AclRule[] harmful = [.. removed, .. added];
            change = new(before.Rules, FindOverlapping(harmful), before.FindOverlapping(harmful));
            _change = change;
        }

        return (change.After, change.Before);
    }

    /// <summary>Returns the rules that have a name in common with one of the others.</summary>
    public AclRule[] FindOverlapping(AclRule[] others) => Array.FindAll(
        rules, rule => others.Any(other => TopicFilter.Overlaps(other.Filter, rule.Filter)));

    private sealed record Change(AclRule[] Source, AclRule[] After, AclRule[] Before);
}
