namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// A topic that a node names to another instance of its application, or to a cluster member that
/// joins <see cref="TopicRef.AllOfMembers"/>. Other peers get only the topic's token, from which
/// they cannot learn its name.
/// </summary>
/// <param name="Name">A name that <see cref="IsOffered"/> accepts.</param>
/// <param name="Scope">The scope in which the sender shares the topic.</param>
internal sealed record TopicOffer(TopicName Name, TopicScope Scope)
{
    public TopicRef Topic => TopicRef.Public(Name);

    /// <summary>Null unless it is a latest-value topic, and both are of one application.</summary>
    public LatestTerms? Latest { get; init; }

    /// <summary>
    /// Dead letters and schedules follow the topic to which they belong, and the topic of
    /// attestations has its own setting.
    /// </summary>
    public static bool IsOffered(TopicName name) =>
        name is { IsPublic: true, IsInMemory: false, IsInternal: false }
        && name != SystemTopic.Trust;

    /// <summary>
    /// Whether the receiver would share the topic with the sender, and would not pass it on beyond
    /// the sender's scope.
    /// </summary>
    public bool Suits(TopicScope ownScope, PeerLocality sender) =>
        sender.IsWithin(ownScope) && (Scope == TopicScope.Global || Scope == ownScope);
}

/// <summary>The limits of a latest-value topic; see <c>LatestOptions</c>.</summary>
internal sealed record LatestTerms(TimeSpan? Keep, long? KeepBytes, TimeSpan? KeepDeletions);
