namespace Gossip.Actors.Features.TopicActors.Failures;

/// <summary>The nodes that can read a topic.</summary>
/// <param name="Scope">The nodes with which this node shares the topic.</param>
/// <param name="Policy">Its policy; null if it is public, or the policy has not arrived.</param>
internal readonly record struct TopicAudience(TopicScope Scope, PolicyView? Policy)
{
    /// <summary>
    /// Returns why the messages of a topic must not be copied to another, as far as their names
    /// tell; otherwise null. Another owner could invite anyone at any time.
    /// </summary>
    public static string? RefusalOf(TopicName source, TopicName target) =>
        source == target ? "the actor would receive its own dead letters"
        : source.IsPublic || Equals(source.Owner, target.Owner) ? null
        : target.IsPublic ? "it is public, and the source is not"
        : "it has another owner";

    /// <summary>Returns how this scope is wider than that of a source, or null.</summary>
    public string? ScopeBeyond(TopicAudience source) =>
        source.Scope == TopicScope.Global || source.Scope == Scope
            ? null
            : $"its scope is {Scope}, and that of the source is {source.Scope}";

    /// <summary>Returns who may read this topic but not a source with an owner, or null.</summary>
    public string? ReadersBeyond(TopicAudience source)
    {
        if (Policy is not { Terms: { } terms } || source.Policy is not { Terms: not null })
        {
            return "the invited nodes of both topics are not known yet";
        }

        return terms.Kind == TopicKind.TrustGated ? "it invites members automatically"
            : ReadersOf(Policy).Except(ReadersOf(source.Policy)).FirstOrDefault() is { } reader
                ? $"{reader} can read it, but not the source"
            : null;
    }

    private static IEnumerable<string> ReadersOf(PolicyView policy) =>
        policy.Members.Select(member => $"{member.Did}").Append($"{policy.Owner}");
}
