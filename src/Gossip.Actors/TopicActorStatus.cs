using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>A topic actor under a name that is unique in its topic.</summary>
public sealed record TopicActorRegistration(
    TopicName Topic, string Name, Func<TopicActor> Create)
{
    /// <summary>
    /// Returns why a class that derives from <see cref="TopicActor"/> cannot run with this version
    /// of the library, or null if it can. The node parks such an actor. A host that loads classes
    /// from files can call this method to refuse them before it opens and upgrades the store.
    /// </summary>
    public static string? RefusalOf(Type actorClass) => TopicActorClass.RefusalOf(actorClass);
}

/// <summary>What a topic actor is doing.</summary>
public enum TopicActorState
{
    /// <summary>Gets entries as they arrive.</summary>
    Running,

    /// <summary>Starts, or restarts shortly after a failure.</summary>
    Restarting,

    /// <summary>Failed repeatedly on one entry, or misses entries; must be resumed.</summary>
    Parked,
}

/// <summary>
/// State of a topic actor. <paramref name="Lag"/> counts positions that it has not received yet;
/// <paramref name="Failures"/> the failures in a row on the next entry.
/// </summary>
public sealed record TopicActorStatus(
    TopicName Topic,
    string Name,
    TopicActorState State,
    long Position,
    long Lag,
    int Failures,
    long? ParkedAt,
    string? LastError,
    ImmutableArray<long> Skipped);
