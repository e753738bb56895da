using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors;

/// <summary>
/// The members of one type that System.Text.Json writes and does not read, because they have
/// neither a public setter nor a constructor parameter. Each is settable, computed or lost.
/// </summary>
internal sealed class JsonReadOnlyMembers
{
    private readonly JsonTypeInfo _standard;
    private readonly JsonPropertyInfo[] _readOnly;
    private readonly Dictionary<string, Setter> _setters = new(StringComparer.Ordinal);

    /// <summary>The fields that get their values through a member that is read.</summary>
    private readonly HashSet<FieldInfo> _restored = [];

    /// <summary>Whether the values of the constructor's parameters are read.</summary>
    private readonly bool _usesParameters;

    /// <param name="standard">The contract of an object, as the serializer makes it.</param>
    public JsonReadOnlyMembers(JsonTypeInfo standard)
    {
        _standard = standard;
        _usesParameters = standard.CreateObject is null
            && JsonTypes.SpareConstructorOf(standard) is null;
        _readOnly = [.. standard.Properties.Where(IsReadOnly)];

        // A message must not be able to set the private fields of .NET's own types.
        if (_readOnly.Length == 0 || JsonTypes.IsOfNet(standard.Type))
        {
            return;
        }

        _restored.UnionWith(standard.Properties.Where(IsRead).SelectMany(FieldsOf));
        _setters = _readOnly.Select(member => (member.Name, Setter: SetterOf(member)))
            .Where(member => member.Setter is not null)
            .ToDictionary(member => member.Name, member => member.Setter!, StringComparer.Ordinal);
        _restored.UnionWith(
            _readOnly.Where(member => _setters.ContainsKey(member.Name)).SelectMany(FieldsOf));
    }

    /// <summary>The members that hold data and cannot be set.</summary>
    public IEnumerable<JsonPropertyInfo> Lost =>
        _readOnly.Where(member => !_setters.ContainsKey(member.Name) && HoldsData(member));

    /// <summary>Makes a new contract of the same type read the settable members.</summary>
    public void AddTo(JsonTypeInfo contract)
    {
        if (JsonTypes.SpareConstructorOf(_standard) is { } constructor)
        {
            contract.CreateObject =
                () => constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, null, null);
        }

        for (var i = 0; i < contract.Properties.Count; i++)
        {
            var member = contract.Properties[i];
            if (_setters.TryGetValue(member.Name, out var setter))
            {
                contract.Properties[i] = Settable(contract, member, setter);
            }
        }
    }

    private static JsonPropertyInfo Settable(
        JsonTypeInfo contract, JsonPropertyInfo member, Setter setter)
    {
        var settable = contract.CreateJsonPropertyInfo(setter.Type, member.Name);
        settable.AttributeProvider = member.AttributeProvider;
        settable.CustomConverter = member.CustomConverter;
        settable.NumberHandling = member.NumberHandling;

        // Other languages write null for an empty list. The member then keeps its initial value.
        var isNullable = member.IsGetNullable;
        settable.Set = (owner, value) =>
        {
            if (value is not null || isNullable)
            {
                setter.Set(owner, value);
            }
        };
        return settable;
    }

    private static IEnumerable<FieldInfo> FieldsOf(JsonPropertyInfo member) =>
        JsonGetter.Of(member.AttributeProvider).Fields;

    private static MethodInfo? SetMethodOf(JsonPropertyInfo member) =>
        (member.AttributeProvider as PropertyInfo)?.SetMethod;

    private static bool IsIgnored(JsonPropertyInfo member) =>
        (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()
            is { Condition: JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading };

    private bool IsRead(JsonPropertyInfo member) => member.Set is not null
        || member.IsExtensionData
        || member.ObjectCreationHandling == JsonObjectCreationHandling.Populate
        || (_usesParameters && member.AssociatedParameter is not null);

    private bool IsReadOnly(JsonPropertyInfo member) =>
        member.Get is not null && !IsRead(member) && !IsIgnored(member);

    /// <summary>A member is computed if it uses anything that is restored or rebuilt.</summary>
    private bool HoldsData(JsonPropertyInfo member)
    {
        var getter = JsonGetter.Of(member.AttributeProvider);
        return SetMethodOf(member) is not null
            || (getter.Fields.Length > 0 && !getter.Fields.Any(_restored.Contains)
                && (getter.Storage is not null || !getter.Fields.All(IsRebuilt)));
    }

    private bool IsRebuilt(FieldInfo field) => field.FieldType.Name == typeof(Lazy<>).Name
        || (_usesParameters && field.IsInitOnly
            && !field.FieldType.IsAssignableTo(typeof(ICollection)));

    private Setter? SetterOf(JsonPropertyInfo member)
    {
        var field = JsonGetter.Of(member.AttributeProvider).Storage;
        if (SetMethodOf(member) is { } method)
        {
            var invoker = MethodInvoker.Create(method);
            return SetterOf(
                member, member.PropertyType, field, (owner, value) => invoker.Invoke(owner, value));
        }

        return field is null || _restored.Contains(field)
            ? null
            : SetterOf(member, field.FieldType, field, field.SetValue);
    }

    /// <summary>Returns null if the member's JSON cannot be read as the stored type.</summary>
    private Setter? SetterOf(
        JsonPropertyInfo member, Type stored, FieldInfo? field, Action<object, object?> set)
    {
        if (member.CustomConverter is not null)
        {
            return stored == member.PropertyType ? new(stored, set) : null;
        }

        var type = JsonTypes.SubstituteFor(stored);
        var written = JsonTypes.ContractOf(member.PropertyType, _standard.Options);
        var read = JsonTypes.ContractOf(type, _standard.Options);
        if (!IsSameJson(written, read) || !CanCreateWithElements(read, _standard.Options))
        {
            return null;
        }

        if (read.ElementType is null)
        {
            return new(type, set);
        }

        return new(type, (owner, value) =>
        {
            var collection = JsonTypes.FromSubstitute(stored, value);
            set(owner, JsonTypes.WithComparerOf(field?.GetValue(owner), collection));
        });
    }

    private static bool IsSameJson(JsonTypeInfo written, JsonTypeInfo read) =>
        written.Type == read.Type
        || (written.ElementType is not null
            && (written.KeyType, written.ElementType) == (read.KeyType, read.ElementType));

    private static bool CanCreateWithElements(JsonTypeInfo read, JsonSerializerOptions options) =>
        JsonTypes.CanCreate(read)
        && (read.ElementType is not { } element
            || JsonTypes.CanCreate(JsonTypes.ContractOf(element, options)));

    /// <summary>The type as which a member is read, and what stores the value.</summary>
    private sealed record Setter(Type Type, Action<object, object?> Set);
}
