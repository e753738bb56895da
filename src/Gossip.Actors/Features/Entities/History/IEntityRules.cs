using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>The part of an entity's class that its history needs.</summary>
internal interface IEntityRules<TEvent, TState>
{
    TState Empty { get; }

    TState Apply(TState state, TEvent change, EventContext context);

    /// <summary>The encoded events of a change, wherever they are kept.</summary>
    ReadOnlyMemory<byte> EventsOf(EntityChange change);

    /// <summary>Decodes events; false when one has a name that is unknown here.</summary>
    /// <exception cref="Exception">They cannot be decoded, on any node.</exception>
    bool TryRead(
        ReadOnlyMemory<byte> events, [NotNullWhen(true)] out ImmutableArray<TEvent>? read);
}
