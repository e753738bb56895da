using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors;

/// <summary>The settings of System.Text.Json with which messages are read.</summary>
internal static class JsonMessageOptions
{
    private static readonly JsonReading AnyCase = Create(anyCase: true);
    private static readonly JsonReading ExactCase = Create(anyCase: false);

    public static JsonReading ReadingOf<T>()
    {
        try
        {
            AnyCase.Standard.GetTypeInfo<T>();
            return AnyCase;
        }
        catch (InvalidOperationException)
        {
            // The type has members whose names differ only in case.
            return ExactCase;
        }
    }

    private static JsonReading Create(bool anyCase)
    {
        var options = new JsonSerializerOptions
        {
            PropertyNameCaseInsensitive = anyCase,
            RespectRequiredConstructorParameters = true,
            AllowOutOfOrderMetadataProperties = true,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MarkOptional } },
        };
        return new(options);
    }

    /// <summary>
    /// Makes a parameter optional if it is nullable, or if our own writer may leave it out. Other
    /// languages commonly omit null, and a later version commonly adds a nullable member.
    /// </summary>
    private static void MarkOptional(JsonTypeInfo type)
    {
        foreach (var member in type.Properties)
        {
            if (member.AssociatedParameter is { } parameter
                && (parameter.IsNullable || Has<JsonIgnoreAttribute>(member))
                && !Has<JsonRequiredAttribute>(member) && !Has<RequiredMemberAttribute>(member))
            {
                member.IsRequired = false;
            }
        }
    }

    private static bool Has<TAttribute>(JsonPropertyInfo member) =>
        member.AttributeProvider?.IsDefined(typeof(TAttribute), inherit: true) is true;
}
