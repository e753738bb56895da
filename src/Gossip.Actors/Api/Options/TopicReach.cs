namespace Gossip.Actors.Api.Options;

/// <summary>Who can read and write a topic, as far as this node knows.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Scope">Its scope, from the settings or from its policy.</param>
/// <param name="Policy">Null for a public topic, and for one that the node has not joined.</param>
internal sealed record TopicReach(TopicName Name, TopicScope Scope, PolicyView? Policy)
{
    /// <summary>Says who may have more rights here than in another topic, or returns null.
    /// </summary>
    public string? FindExcessOver(TopicReach other)
    {
        if (Name.IsPublic != other.Name.IsPublic)
        {
            return $"Only one of the topics '{Name}' and '{other.Name}' has an owner.";
        }

        if (Array.Find([this, other], topic => topic.LacksPolicy) is { } unknown)
        {
            return $"This node does not have the policy of '{unknown.Name}'.";
        }

        if (other.Scope != TopicScope.Global && Scope != other.Scope)
        {
            var scope = $"{other.Scope}".ToLowerInvariant();
            return $"The topic '{other.Name}' has the scope {scope}, but '{Name}' does not.";
        }

        return Name.IsPublic || FindPrivilegedKey(Policy!, other.Policy!) is not { } key
            ? null
            : $"The key {key} has a right in '{Name}' that it lacks in '{other.Name}'.";
    }

    private bool LacksPolicy => !Name.IsPublic && Policy?.Owner is null;

    private static Did? FindPrivilegedKey(PolicyView policy, PolicyView limit)
    {
        if (policy.Owner != limit.Owner)
        {
            return policy.Owner;
        }

        var rights = limit.Members.ToLookup(member => member.Did, member => member.Granted);
        return policy.Members.FirstOrDefault(member => member.Did != limit.Owner
            && !rights[member.Did].Any(right => Includes(right, member.Granted)))?.Did;
    }

    private static bool Includes(MemberRight? right, MemberRight? other) => right == other
        || (right, other) is (MemberRight.Writer, MemberRight.Reader)
            or (MemberRight.Checkpointer, MemberRight.Reader or MemberRight.Writer);
}
