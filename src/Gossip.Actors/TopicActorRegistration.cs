using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>A topic actor under a name that is unique in its topic.</summary>
public sealed record TopicActorRegistration(
    TopicName Topic, string Name, Func<TopicActor> Create)
{
    internal TopicActorOptions Options { get; init; } = new();

    /// <summary>Whether a request starts it, so that it is not missing after a restart.</summary>
    internal bool StartsOnDemand { get; init; }

    /// <summary>
    /// Returns why a class that derives from <see cref="TopicActor"/> cannot run with this version
    /// of the library, or null if it can. The node parks such an actor. A host that loads classes
    /// from files can call this method to refuse them before it opens and upgrades the store.
    /// </summary>
    public static string? RefusalOf(Type actorClass) => TopicActorClass.RefusalOf(actorClass);
}
