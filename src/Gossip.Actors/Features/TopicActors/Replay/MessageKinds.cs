using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Names the types of messages as one version of an actor may know them and another may not: the
/// registered name, or <c>name/discriminator</c> for a type that is listed on its base type.
/// </summary>
internal static class MessageKinds
{
    /// <summary>Returns the kinds that an actor for messages of this type receives.</summary>
    public static IEnumerable<string> ReadableAs(Type wanted, MessageTypes types)
    {
        foreach (var (name, type) in types.Registered)
        {
            var derived = DerivedFrom(type, types)
                .Where(listed => wanted.IsAssignableFrom(listed.DerivedType));
            if (wanted.IsAssignableFrom(type) || derived.Any())
            {
                yield return name;
            }

            foreach (var listed in derived)
            {
                yield return KindOf(name, listed);
            }
        }
    }

    public static bool IsAny(Payload payload, IReadOnlyList<string> kinds, MessageTypes types) =>
        MessageTypes.NameOf(payload) is { } name
        && (kinds.Contains(name) || kinds.Contains(Of(payload, types)!));

    /// <summary>Returns the kind of an unreadable message, unless this version knows it.</summary>
    public static string? IfUnknown(Payload payload, MessageTypes types)
    {
        var (name, kind) = (MessageTypes.NameOf(payload), Of(payload, types));
        return types.Find(name)?.Type is not { } type
            || (kind != name && DerivedFrom(type, types).All(one => kind != KindOf(name, one)))
            ? kind
            : null;
    }

    /// <summary>Returns the kind of a message; null if it names no type.</summary>
    private static string? Of(Payload payload, MessageTypes types)
    {
        var name = MessageTypes.NameOf(payload);
        return types.Find(name)?.Type is { } type
            && types.Json.PolymorphismOf(type)?.TypeDiscriminatorPropertyName is { } property
            && DiscriminatorIn(payload, property) is { } discriminator
            ? $"{name}/{discriminator}"
            : name;
    }

    private static string KindOf(string? name, JsonDerivedType listed) =>
        FormattableString.Invariant($"{name}/{listed.TypeDiscriminator}");

    private static IList<JsonDerivedType> DerivedFrom(Type type, MessageTypes types) =>
        types.Json.PolymorphismOf(type)?.DerivedTypes ?? [];

    private static string? DiscriminatorIn(Payload payload, string property)
    {
        try
        {
            using var json = JsonDocument.Parse(payload.Data);
            return json.RootElement.TryGetProperty(property, out var value) ? $"{value}" : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
