using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Gossip.Actors.Entities;

/// <summary>
/// A value for the state of an entity that shows concurrent writes side by side; the next write
/// replaces those that its writer knew. Source: Dynamo (DeCandia et al., 2007).
/// </summary>
/// <param name="Versions">The values that no write replaced, in their order.</param>
public sealed record MultiValueRegister<T>(
    [property: JsonPropertyName("versions")] ImmutableArray<RegisterVersion<T>> Versions)
{
    /// <summary>Writes a value, in the name of the event that is applied.</summary>
    public MultiValueRegister<T> Set(T value, EventContext context) =>
        new([.. Clear(context).Versions, new(context.Id, value)]);

    /// <summary>Removes the values that the writer of the event knew.</summary>
    public MultiValueRegister<T> Clear(EventContext context) =>
        new([.. Versions.Where(version => !context.Saw(version.Id))]);
}

/// <summary>Creates registers.</summary>
public static class MultiValueRegister
{
    /// <summary>A register that was never written.</summary>
    public static MultiValueRegister<T> Empty<T>() => new([]);
}

/// <summary>A value, and the event that wrote it.</summary>
public sealed record RegisterVersion<T>(
    [property: JsonPropertyName("id")] EventId Id, [property: JsonPropertyName("value")] T Value);
