using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// Reads JSON as one message type. It accepts names in any letter case and ignores unknown members,
/// but it refuses JSON that lacks a required member or has only unknown ones. Thread-safe.
/// </summary>
/// <param name="options">Returns the settings, which are final when the first message is read.
/// </param>
/// <param name="onIncomplete">See <see cref="JsonReading.Read"/>.</param>
internal sealed class JsonMessageReader<T>(
    Func<JsonMessageOptions> options, Action<Type, Exception> onIncomplete)
    where T : notnull
{
    /// <summary>
    /// By runtime type, the names of its members if all are optional. Only such a type can be read
    /// from JSON that is meant for another.
    /// </summary>
    private readonly ConcurrentDictionary<Type, HashSet<string>?> _optional = new();

    /// <summary>Saves the lookup for the type itself, if that needs no check.</summary>
    private bool _needsNoCheck;

    private JsonReading Strict => field ??= options().ReadingOf(typeof(T));

    private JsonReading Lenient => field ??= options().LenientReadingOf(typeof(T));

    private JsonTypeInfo Contract => field ??= Strict.Standard.GetTypeInfo<T>();

    /// <exception cref="JsonException">The JSON is no such message.</exception>
    public T Read(ReadOnlyMemory<byte> data)
    {
        var json = data.Span.StartsWith("\uFEFF"u8) ? data.Span[3..] : data.Span;
        var message = NotNull(Strict.ReadWhole(json, typeof(T)));
        var type = message.GetType();
        if ((_needsNoCheck && type == typeof(T)) || OptionalMembersOf(type) is not { } members)
        {
            return message;
        }

        var discriminator = Contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        return HasMember(json, members, discriminator) is not false
            ? message
            : throw new JsonException(
                $"The JSON has none of the members {string.Join(", ", members)}.");
    }

    /// <summary>Reads as release 50a6274 did: missing members get their default values.</summary>
    public T ReadLeniently(ReadOnlyMemory<byte> data) =>
        NotNull(Lenient.Read(data.Span, typeof(T), onIncomplete));

    /// <summary>
    /// As <see cref="ReadLeniently"/>; null if that fails, or if the JSON has members and all of
    /// them would be ignored. An empty object is what an earlier version without members wrote.
    /// </summary>
    public object? ReadIncomplete(ReadOnlyMemory<byte> data)
    {
        try
        {
            var message = ReadLeniently(data);
            var info = Lenient.Standard.GetTypeInfo(message.GetType());
            var names = info.Properties.Select(member => member.Name).ToHashSet(
                info.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : null);
            var discriminator = Contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;
            var isIgnored = info.Kind == JsonTypeInfoKind.Object
                && HasMember(data.Span, names, discriminator) is false;
            return isIgnored ? null : (object)message;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static T NotNull(object? message) =>
        (T)(message ?? throw new JsonException("The JSON value null is not a message."));

    /// <summary>Whether an object has one of these members; null if it has none at all.</summary>
    private static bool? HasMember(
        ReadOnlySpan<byte> json, HashSet<string> members, string? discriminator)
    {
        // The serializer has accepted the JSON, under settings that may allow all of this.
        var reader = new Utf8JsonReader(json, new JsonReaderOptions
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = int.MaxValue,
        });
        bool? found = null;
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            if (members.Contains(name))
            {
                return true;
            }

            found = name == discriminator ? found : false;
            reader.Skip();
        }

        return found;
    }

    private HashSet<string>? OptionalMembersOf(Type type)
    {
        if (_optional.TryGetValue(type, out var known))
        {
            return known;
        }

        var root = Contract;
        var members = root.Kind == JsonTypeInfoKind.Object
            ? root.Options.GetTypeInfo(type).Properties
            : [];
        var needsNoCheck = members.Any(m => m.IsRequired || m.IsExtensionData)
            || !members.Any(m => m.Set is not null || m.AssociatedParameter is not null);
        _needsNoCheck |= needsNoCheck && type == typeof(T);
        return _optional[type] = needsNoCheck ? null : new(
            members.Select(member => member.Name), StringComparer.OrdinalIgnoreCase);
    }
}
