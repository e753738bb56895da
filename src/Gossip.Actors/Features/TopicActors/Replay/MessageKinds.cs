using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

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
            var derived = DerivedFrom(type).Where(d => wanted.IsAssignableFrom(d.DerivedType));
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
            || (kind != name && !DerivedFrom(type).Any(listed => kind == KindOf(name, listed)))
            ? kind
            : null;
    }

    /// <summary>Returns the kind of a message; null if it names no type.</summary>
    private static string? Of(Payload payload, MessageTypes types)
    {
        var name = MessageTypes.NameOf(payload);
        return types.Find(name)?.Type is { } type && DerivedFrom(type).Any()
            && DiscriminatorIn(payload, type) is { } discriminator
            ? $"{name}/{discriminator}"
            : name;
    }

    private static string KindOf(string? name, JsonDerivedTypeAttribute listed) =>
        FormattableString.Invariant($"{name}/{listed.TypeDiscriminator}");

    private static IEnumerable<JsonDerivedTypeAttribute> DerivedFrom(Type type) =>
        type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false);

    private static string? DiscriminatorIn(Payload payload, Type type)
    {
        var property = type.GetCustomAttribute<JsonPolymorphicAttribute>(inherit: false)
            ?.TypeDiscriminatorPropertyName ?? "$type";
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
