using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>The settings with which messages are written and read, derived from an application's.
/// </summary>
internal sealed class JsonMessageOptions
{
    private readonly JsonReading _anyCase;
    private readonly JsonReading _exactCase;
    private readonly JsonReading _lenient;
    private readonly JsonReading _lenientExactCase;

    public JsonMessageOptions(JsonSerializerOptions given)
    {
        // An application often shares its options with an HTTP API. These settings would change
        // or drop data.
        Writing = new(given)
        {
            DefaultIgnoreCondition = JsonIgnoreCondition.Never,
            DictionaryKeyPolicy = null,
            IgnoreReadOnlyFields = false,
            IgnoreReadOnlyProperties = false,
            PreferredObjectCreationHandling = JsonObjectCreationHandling.Replace,
            ReferenceHandler = null,

            // A resolver that is named works even if reflection is not the process's default.
            TypeInfoResolver = JsonTypeInfoResolver.Combine(
                given.TypeInfoResolver, new DefaultJsonTypeInfoResolver()),
        };
        Writing.MakeReadOnly();
        _anyCase = Create(anyCase: true, isStrict: true);
        _exactCase = Create(anyCase: false, isStrict: true);
        _lenientExactCase = Create(anyCase: false, isStrict: false);
        _lenient = given.PropertyNameCaseInsensitive || given.PropertyNamingPolicy is not null
            ? Create(anyCase: true, isStrict: false)
            : _lenientExactCase;
    }

    public JsonSerializerOptions Writing { get; }

    /// <summary>Returns the reading that requires constructor parameters.</summary>
    public JsonReading ReadingOf(Type type) => AllowsAnyCase(type) ? _anyCase : _exactCase;

    /// <summary>Returns the reading that gives missing members their default values.</summary>
    public JsonReading LenientReadingOf(Type type) =>
        AllowsAnyCase(type) ? _lenient : _lenientExactCase;

    /// <summary>
    /// Makes a parameter optional if it is nullable, or if our own writer may leave it out. Other
    /// languages commonly omit null, and a later version commonly adds a nullable member.
    /// </summary>
    private static void AcceptWhatIsWritten(JsonTypeInfo type)
    {
        type.NumberHandling = Readable(type.NumberHandling);
        foreach (var member in type.Properties)
        {
            member.NumberHandling = Readable(member.NumberHandling);
            if (member.AssociatedParameter is { } parameter
                && (parameter.IsNullable || Has<JsonIgnoreAttribute>(member))
                && !Has<JsonRequiredAttribute>(member) && !Has<RequiredMemberAttribute>(member))
            {
                member.IsRequired = false;
            }
        }
    }

    private static JsonNumberHandling? Readable(JsonNumberHandling? handling) =>
        handling?.HasFlag(JsonNumberHandling.WriteAsString) is true
            ? handling | JsonNumberHandling.AllowReadingFromString
            : handling;

    private static bool Has<TAttribute>(JsonPropertyInfo member) =>
        member.AttributeProvider?.IsDefined(typeof(TAttribute), inherit: true) is true;

    private bool AllowsAnyCase(Type type)
    {
        try
        {
            _anyCase.Standard.GetTypeInfo(type);
            return true;
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            // The type has members whose names differ only in case, or the other reading fails too.
            return false;
        }
    }

    /// <summary>
    /// Creates a reading that falls back on the settings from before the application had its
    /// naming policy, and from before it had its converters.
    /// </summary>
    private JsonReading Create(bool anyCase, bool isStrict)
    {
        var current = new JsonSerializerOptions(Writing)
        {
            PropertyNameCaseInsensitive = anyCase,
            RespectRequiredConstructorParameters = isStrict,
            AllowOutOfOrderMetadataProperties = true,
            NumberHandling = Readable(Writing.NumberHandling)!.Value,
            TypeInfoResolver = Writing.TypeInfoResolver!
                .WithAddedModifier(AcceptWhatIsWritten).WithAddedModifier(RefuseOtherNames),
        };
        List<JsonReading> earlier = [];
        if (current.PropertyNamingPolicy is not null)
        {
            earlier.Add(new(new(current) { PropertyNamingPolicy = null }));
        }

        if (current.Converters.Count > 0)
        {
            // What a converter has refused must not be read as an empty object instead.
            var plain = new JsonSerializerOptions(current)
            {
                PropertyNamingPolicy = null,
                UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            };
            plain.Converters.Clear();
            earlier.Add(new(plain));
        }

        return new(current, earlier);
    }

    /// <summary>
    /// Makes a reading fail at <c>OrderId</c> if it expects <c>order_id</c>, and the reverse. It
    /// would otherwise ignore that member as unknown, and the right reading would not get its turn.
    /// </summary>
    private void RefuseOtherNames(JsonTypeInfo type)
    {
        if (Writing.PropertyNamingPolicy is not { } policy)
        {
            return;
        }

        var names = type.Properties.Select(member => member.Name).ToHashSet(
            type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : null);
        string[] others =
        [
            .. from member in type.Properties
            where member is { Get: not null, IsExtensionData: false }
                && !Has<JsonPropertyNameAttribute>(member)
            let declared = (member.AttributeProvider as MemberInfo)?.Name ?? member.Name
            from name in new[] { declared, policy.ConvertName(declared) }
            where names.Add(name)
            select name,
        ];
        foreach (var name in others)
        {
            var other = type.CreateJsonPropertyInfo(typeof(NameOfOtherPolicy), name);
            other.Set = (_, _) => throw new JsonException($"'{name}' has another naming policy.");
            type.Properties.Add(other);
        }
    }

    private struct NameOfOtherPolicy;
}
