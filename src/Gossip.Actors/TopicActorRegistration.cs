using Gossip.Actors.Protocol;

namespace Gossip.Actors;

/// <summary>A topic actor under a name that is unique in its topic.</summary>
internal sealed record TopicActorRegistration(
    TopicName Topic, string Name, Func<TopicActor> Create)
{
    internal TopicActorOptions Options { get; init; } = new();

    /// <summary>Whether a request starts it, so that it is not missing after a restart.</summary>
    internal bool StartsOnDemand { get; init; }
}
