namespace Gossip.Actors.Features.TopicActors;

/// <summary>A topic actor under a name that is unique in its topic.</summary>
internal sealed record TopicActorRegistration(
    TopicName Topic, string Name, Func<TopicActor> Create)
{
    internal TopicActorOptions Options { get; init; } = new();

    /// <summary>Whether a request starts it, so that it is not missing after a restart.</summary>
    internal bool StartsOnDemand { get; init; }

    /// <summary>
    /// What is likely to stay when the name changes, one on each line. It is empty if the class is
    /// unknown until the actor is created.
    /// </summary>
    internal string Traits { get; init; } = "";

    /// <summary>A default name changes with the class, which leaves the type of message.</summary>
    internal static string TraitsOf(Type actor, string name)
    {
        var reader = actor;
        while (reader.BaseType is { } parent && parent != typeof(TopicActor))
        {
            reader = parent;
        }

        return name == actor.Name && reader.IsGenericType ? $"{actor}\n{reader}" : $"{actor}";
    }
}
