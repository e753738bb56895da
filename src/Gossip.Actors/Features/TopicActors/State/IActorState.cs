using System.Collections.Immutable;
using StateEncoding = Gossip.Actors.Protocol.Wire.Proto.ActorStateEncoding;

namespace Gossip.Actors.Features.TopicActors.State;

/// <summary>Saves and restores the state of a topic actor, on the actor's own turn.</summary>
internal interface IActorState
{
    /// <exception cref="Exception">Any reason why the state cannot be saved.</exception>
    SavedState Save(int bytesMax);

    /// <summary>Restores the state; returns why that is not possible, or null.</summary>
    string? Restore(SavedState saved);
}

/// <summary>The serialized state of a topic actor.</summary>
/// <param name="Bytes">The state.</param>
/// <param name="Encoding">The format of the bytes.</param>
/// <param name="Version">The version that the application gave its state.</param>
/// <param name="Shape">Describes the members of the state; empty in release 50a6274.</param>
internal sealed record SavedState(
    ReadOnlyMemory<byte> Bytes, StateEncoding Encoding, int Version,
    IReadOnlyDictionary<string, string> Shape)
{
    /// <summary>Why JSON could not be used; null if it was.</summary>
    public string? WhyNotJson { get; init; }
}

/// <summary>The state of an actor that has declared that it keeps nothing in memory.</summary>
internal sealed class NoState : IActorState
{
    private static readonly SavedState Nothing =
        new(default, StateEncoding.None, 1, ImmutableDictionary<string, string>.Empty);

    public SavedState Save(int bytesMax) => Nothing;

    public string? Restore(SavedState saved) => null;
}
