using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// The members of one type that System.Text.Json writes and does not read, because they have
/// neither a public setter nor a constructor parameter. Each is settable, computed or lost.
/// </summary>
internal sealed class JsonReadOnlyMembers
{
    private const BindingFlags Own = BindingFlags.DeclaredOnly
        | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly JsonTypeInfo _standard;
    private readonly JsonPropertyInfo[] _readOnly;
    private readonly Dictionary<string, JsonSetter> _setters = new(StringComparer.Ordinal);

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
        if (_readOnly.Length == 0)
        {
            return;
        }

        JsonGetter[] read = [.. standard.Properties.Where(IsRead).Select(GetterOf)];
        _restored.UnionWith(read.SelectMany(getter => getter.Fields));
        var stored = read.Select(getter => getter.Storage).ToHashSet();

        // A message must not be able to set the private fields of .NET's own types.
        if (JsonTypes.IsOfNet(standard.Type))
        {
            return;
        }

        // Several members can show one field, and one of them sets it. A set may lack duplicates.
        foreach (var member in _readOnly
            .OrderBy(member => (SetMethodOf(member) is null, JsonTypes.IsSet(member.PropertyType))))
        {
            var getter = GetterOf(member);
            var isAlias = SetMethodOf(member) is null && stored.Contains(getter.Storage);
            if (!isAlias && SetterOf(member, getter.Storage) is { } setter)
            {
                _setters[member.Name] = setter;
                _restored.UnionWith(getter.Fields);
                stored.Add(getter.Storage);
            }
        }
    }

    /// <summary>The members that hold data and cannot be set.</summary>
    public IEnumerable<JsonPropertyInfo> Lost => Unread.Where(HoldsData);

    /// <summary>Whether a member gets its value from the JSON, in the contract that has it.
    /// </summary>
    public bool IsRead(JsonPropertyInfo member) => !IsIgnored(member.AttributeProvider)
        && (member.Set is not null
            || member.ObjectCreationHandling == JsonObjectCreationHandling.Populate
            || (_usesParameters && member.AssociatedParameter is not null));

    /// <summary>The members that are written and not read.</summary>
    public IEnumerable<JsonPropertyInfo> Unread =>
        _readOnly.Where(member => !_setters.ContainsKey(member.Name));

    /// <summary>
    /// Finds the fields whose values are missed: public ones that are not written, all if nothing
    /// is read, and those that <c>Equals</c> compares although no property uses them.
    /// </summary>
    public IEnumerable<FieldInfo> FindLostFields()
    {
        var type = _standard.Type;
        List<MemberInfo> members = [];
        for (var part = type; part is not null; part = part.BaseType)
        {
            members.AddRange(part.GetMembers(Own));
        }

        var readsAny = _setters.Count > 0 || _standard.Properties.Any(IsRead);
        var written = _standard.Properties.Where(member => member.Get is not null)
            .Select(member => (member.AttributeProvider as MemberInfo)?.Name).ToHashSet();
        var shown = members.OfType<PropertyInfo>()
            .Where(property => IsIgnored(property) || (readsAny && written.Contains(property.Name)))
            .SelectMany(property => property.GetAccessors(nonPublic: true))
            .SelectMany(accessor => JsonGetter.FieldsUsedBy(accessor)).ToHashSet();
        var equals = type.GetMethod(nameof(Equals), [typeof(object)])!;
        var compared = JsonGetter.FieldsUsedBy(equals).ToHashSet();
        return members.OfType<FieldInfo>()
            .Where(field => !IsIgnored(field) && !written.Contains(field.Name))
            .Where(field => field.IsPublic
                || (!shown.Contains(field.Name) && (!readsAny || IsCompared(field))));

        bool IsCompared(FieldInfo field) =>
            (equals.DeclaringType == typeof(ValueType) || compared.Contains(field.Name))
            && (!IsRebuilt(field) || field.IsDefined(typeof(CompilerGeneratedAttribute)));
    }

    /// <summary>Makes a new contract of the same type read the settable members.</summary>
    /// <param name="contract">The new contract.</param>
    /// <param name="isTolerant">Whether a member is skipped if its JSON does not fit.</param>
    public void AddTo(JsonTypeInfo contract, bool isTolerant)
    {
        if (JsonTypes.SpareConstructorOf(_standard) is { } constructor)
        {
            contract.CreateObject =
                () => constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, null, null);
        }

        for (var i = 0; i < contract.Properties.Count; i++)
        {
            var member = contract.Properties[i];
            if (!_setters.TryGetValue(member.Name, out var setter))
            {
                continue;
            }

            if (member.IsExtensionData)
            {
                member.Set = setter.Set;
            }
            else
            {
                contract.Properties[i] =
                    isTolerant ? setter.Tolerant(contract) : setter.Strict(contract);
            }
        }
    }

    private static JsonGetter GetterOf(JsonPropertyInfo member) =>
        JsonGetter.Of(member.AttributeProvider);

    private static MethodInfo? SetMethodOf(JsonPropertyInfo member) =>
        (member.AttributeProvider as PropertyInfo)?.SetMethod;

    private static bool IsIgnored(ICustomAttributeProvider? member) =>
        (member as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading
            or JsonIgnoreCondition.WhenWriting;

    private bool IsReadOnly(JsonPropertyInfo member) =>
        member.Get is not null && !IsRead(member) && !IsIgnored(member.AttributeProvider);

    /// <summary>A member is computed if it uses anything that is restored or rebuilt.</summary>
    private bool HoldsData(JsonPropertyInfo member)
    {
        var getter = GetterOf(member);
        return SetMethodOf(member) is not null
            || (getter.Fields.Length > 0 && !getter.Fields.Any(_restored.Contains)
                && (getter.Storage is not null || !getter.Fields.All(IsRebuilt)));
    }

    /// <summary>
    /// A field that cannot change after the constructor is taken to follow from its parameters.
    /// </summary>
    private bool IsRebuilt(FieldInfo field)
    {
        var type = field.FieldType;
        var isScalar = type == typeof(string)
            || (type.IsValueType && !type.IsAssignableTo(typeof(IEnumerable)));
        return type.Name == typeof(Lazy<>).Name
            || (_usesParameters && field.IsInitOnly && isScalar);
    }

    private JsonSetter? SetterOf(JsonPropertyInfo member, FieldInfo? field)
    {
        if (SetMethodOf(member) is { } method)
        {
            var invoker = MethodInvoker.Create(method);
            return SetterOf(
                member, member.PropertyType, field, (owner, value) => invoker.Invoke(owner, value));
        }

        return field is null ? null : SetterOf(member, field.FieldType, field, field.SetValue);
    }

    /// <summary>Returns null if the member's JSON cannot be read as the stored type.</summary>
    private JsonSetter? SetterOf(
        JsonPropertyInfo member, Type stored, FieldInfo? field, Action<object, object?> set)
    {
        if (member.CustomConverter is not null)
        {
            return stored == member.PropertyType ? new(member, stored, set) : null;
        }

        var type = JsonTypes.SubstituteFor(stored);
        var written = JsonTypes.ContractOf(member.PropertyType, _standard.Options);
        var read = JsonTypes.ContractOf(type, _standard.Options);
        if (!IsSameJson(written, read) || !CanCreateWithElements(read, _standard.Options))
        {
            return null;
        }

        // A constant such as "Kind { get; } = Kind.Placed" may be compared by reference.
        if (SetMethodOf(member) is null && field is { FieldType.IsValueType: false }
            && read.Kind == JsonTypeInfoKind.Object)
        {
            return new(member, type, (owner, value) =>
            {
                if (!JsonTypes.AreWrittenAlike(field.GetValue(owner), value, read))
                {
                    set(owner, value);
                }
            });
        }

        if (read.ElementType is null)
        {
            return new(member, type, set);
        }

        return new(member, type, (owner, value) =>
        {
            var collection = JsonTypes.FromSubstitute(stored, value);
            var replaced = field?.GetValue(owner);
            set(owner, stored.IsInstanceOfType(replaced)
                ? JsonTypes.WithComparerOf(replaced, collection)
                : collection);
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
}
