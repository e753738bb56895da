using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Features.TopicActors.State;

/// <summary>
/// Writes and reads a state as JSON. An application's type is written field by field, private
/// fields included, under the names that the source code shows. Thread-safe.
/// </summary>
internal sealed class JsonState
{
    private const BindingFlags AnyInstance =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Building the contract of a type takes milliseconds, so actors share it.</summary>
    private static readonly ConditionalWeakTable<Type, JsonState> Known = [];

    private readonly Type _type;
    private readonly JsonSerializerOptions _options = NewOptions(_ => { });

    private JsonState(Type type) => _type = type;

    /// <exception cref="Exception">JSON cannot describe the type.</exception>
    public JsonShape Shape => field ??= new(_options.GetTypeInfo(_type));

    public static JsonState Of(Type type) => Known.GetValue(type, root => new(root));

    /// <summary>
    /// Writes a state, reads it back and compares the two. Returns why JSON cannot hold the state,
    /// or null if it can.
    /// </summary>
    public string? TryWrite(object state, int bytesMax, out byte[] bytes)
    {
        byte[] written = [];
        string? difference = null;
        var failure = ActorState.FailureOf(() =>
        {
            _ = Shape;
            written = JsonSerializer.SerializeToUtf8Bytes(state, _type, _options);
            difference = written.Length > bytesMax
                ? $"it has {written.Length} bytes as JSON"
                : StateComparison.Of(state, JsonSerializer.Deserialize(written, _type, _options));
        });
        bytes = written;
        return failure ?? difference;
    }

    /// <summary>Reads a state that was saved with this shape.</summary>
    /// <exception cref="JsonException">A value does not fit, or a new member has none.</exception>
    public object Read(ReadOnlyMemory<byte> bytes, IReadOnlyDictionary<string, string> shape)
    {
        var added = Shape.MembersNotIn(shape).ToLookup(member => member.DeclaringType);
        var options = added.Count == 0
            ? _options
            : NewOptions(contract => RequireValues(contract, [.. added[contract.Type]]));
        return JsonSerializer.Deserialize(bytes.Span, _type, options)
            ?? throw new JsonException("The saved state is null.");
    }

    private static JsonSerializerOptions NewOptions(Action<JsonTypeInfo> modify)
    {
        var options = new JsonSerializerOptions
        {
            IncludeFields = true,
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
            Converters = { new JsonStringEnumConverter() },
            TypeInfoResolver =
                new DefaultJsonTypeInfoResolver { Modifiers = { UseFields, modify } },
        };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Replaces the public properties by one member for each field.</summary>
    private static void UseFields(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || JsonTypes.IsOfNet(contract.Type))
        {
            return;
        }

        var unused = contract.Properties.ToList();
        foreach (var field in DeclaredTypes.FieldsOf(contract.Type))
        {
            // The serializer's own member keeps attributes such as JsonPropertyName.
            var member = unused.Find(
                known => (known.AttributeProvider as MemberInfo)?.Name == JsonTypes.NameOf(field)
                    && known.PropertyType == field.FieldType);
            if (member is null)
            {
                contract.Properties.Add(MemberOf(contract, field));
            }
            else if (unused.Remove(member) && member is { Get: not null, Set: null })
            {
                member.Set = field.SetValue;
            }
        }

        unused.ForEach(computed => contract.Properties.Remove(computed));
        if (contract is { CreateObject: null, ConstructorAttributeProvider: null }
            && !contract.Type.IsAbstract
            && contract.Type.GetConstructor(AnyInstance, Type.EmptyTypes) is { } constructor)
        {
            contract.CreateObject = () => constructor.Invoke(null);
        }
    }

    /// <summary>
    /// Names <c>_count</c> as <c>Count</c>, so that a field can later become a property.
    /// </summary>
    private static JsonPropertyInfo MemberOf(JsonTypeInfo contract, FieldInfo field)
    {
        var name = JsonTypes.NameOf(field).TrimStart('_');
        var member = contract.CreateJsonPropertyInfo(
            field.FieldType, name.Length == 0 ? "_" : char.ToUpperInvariant(name[0]) + name[1..]);
        (member.Get, member.Set) = (field.GetValue, field.SetValue);
        if (new NullabilityInfoContext().Create(field).ReadState == NullabilityState.NotNull)
        {
            member.IsGetNullable = false;
        }

        return member;
    }

    /// <summary>A new member that stays null would fail much later, after it was saved.</summary>
    private static void RequireValues(JsonTypeInfo contract, JsonPropertyInfo[] added)
    {
        if (added.Length == 0)
        {
            return;
        }

        var own = contract.OnDeserialized;
        contract.OnDeserialized = value =>
        {
            own?.Invoke(value);
            if (Array.Find(added, m => !m.IsGetNullable && IsUnset(m.Get!(value))) is { } unset)
            {
                throw new JsonException(
                    $"The new member {contract.Type.Name}.{unset.Name} has no default value.");
            }
        };
    }

    /// <summary>The default of an immutable array is as unusable as null.</summary>
    private static bool IsUnset(object? value) => value is null
        || (value is ICollection and ValueType
            && value.Equals(Activator.CreateInstance(value.GetType())));
}
