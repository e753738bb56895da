using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>Says how the values of a type are created when JSON is read.</summary>
internal static class JsonTypes
{
    /// <summary>
    /// Collections that System.Text.Json writes but cannot create, each with one that it can.
    /// </summary>
    private static readonly Dictionary<Type, Type> Substitutes = new()
    {
        [typeof(ReadOnlySet<>)] = typeof(HashSet<>),
        [typeof(ReadOnlyCollection<>)] = typeof(List<>),
        [typeof(ReadOnlyDictionary<,>)] = typeof(Dictionary<,>),
    };

    public static bool IsOfNet(Type type) =>
        $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    public static bool IsSet(Type type) => type.GetInterfaces().Append(type).Any(
        face => face.Name is "ISet`1" or "IReadOnlySet`1" or "IImmutableSet`1");

    public static string NameInCode(Type type) => type.Name.Split('`') is [var name, _]
        && type.IsGenericType
        ? $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(NameInCode))}>"
        : type.Name;

    /// <summary>The name of a field, or of the property or parameter that it is behind.</summary>
    public static string NameOf(FieldInfo field) => field.Name is ['<', .. var rest]
        ? rest[..rest.IndexOf('>', StringComparison.Ordinal)]
        : field.Name;

    /// <summary>Names the public fields and automatic properties of an application's collection.
    /// </summary>
    public static IEnumerable<string> DataBesideElements(Type collection) =>
        from member in collection.GetMembers(BindingFlags.Public | BindingFlags.Instance)
        where member is FieldInfo
            || JsonGetter.AutomaticFieldOf((member as PropertyInfo)?.GetMethod) is not null
        where !IsOfNet(member.DeclaringType!) && !member.IsDefined(typeof(JsonIgnoreAttribute))
            && member.Name != nameof(ICollection<>.IsReadOnly)
        select member.Name;

    /// <summary>The contract of a type, or of the struct that it makes nullable.</summary>
    public static JsonTypeInfo ContractOf(Type type, JsonSerializerOptions options) =>
        options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>The type that is read in place of this one; usually the same.</summary>
    public static Type SubstituteFor(Type type) =>
        type.IsGenericType && Substitutes.TryGetValue(type.GetGenericTypeDefinition(), out var read)
            ? read.MakeGenericType(type.GenericTypeArguments)
            : type;

    /// <summary>Wraps a value that was read as the substitute of a type.</summary>
    public static object? FromSubstitute(Type type, object? value) =>
        value is null || type.IsInstanceOfType(value)
            ? value
            : Activator.CreateInstance(type, value);

    /// <summary>
    /// Gives a collection the comparer of the one that it replaces. The old one is not refilled,
    /// because several objects may share it.
    /// </summary>
    public static object? WithComparerOf(object replaced, object? value)
    {
        if (value is null || ComparerOf(replaced) is not { } comparer
            || comparer.Equals(ComparerOf(value)))
        {
            return value;
        }

        var type = replaced.GetType();
        if (type.Namespace != typeof(ImmutableArray).Namespace)
        {
            return Activator.CreateInstance(type, value, comparer);
        }

        var method = IsSet(type) ? "WithComparer" : "WithComparers";
        return type.IsInstanceOfType(value)
            ? type.InvokeMember(
                method, BindingFlags.InvokeMethod, null, value, [comparer],
                CultureInfo.InvariantCulture)
            : value;
    }

    /// <summary>Whether both values exist and have the same JSON.</summary>
    public static bool AreWrittenAlike(object? first, object? second, JsonTypeInfo contract)
    {
        if (first is null || second is null)
        {
            return false;
        }

        try
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(first, contract);
            return json.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(second, contract));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The getters of an object that was never filled may throw.
            return false;
        }
    }

    /// <summary>
    /// Returns the constructor without parameters, public or not, of a type for which the
    /// serializer has no usable constructor; otherwise null.
    /// </summary>
    public static ConstructorInfo? SpareConstructorOf(JsonTypeInfo contract) =>
        HasConstructor(contract) || contract.Type.IsAbstract || IsOfNet(contract.Type)
            ? null
            : contract.Type.GetConstructor(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic, []);

    /// <summary>Whether a value can be created, regardless of its members and elements.</summary>
    public static bool CanCreate(JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.Object => HasConstructor(contract)
            || SpareConstructorOf(contract) is not null
            || (contract.PolymorphismOptions is not null
                && (contract.Type.IsAbstract || contract.Type.GetConstructors().Length == 0)),
        JsonTypeInfoKind.Enumerable => CanRead("[]", contract),
        JsonTypeInfoKind.Dictionary => CanRead("{}", contract),
        _ => true,
    };

    private static object? ComparerOf(object collection)
    {
        var type = collection.GetType();
        var property = type.Namespace switch
        {
            "System.Collections.Generic" or "System.Collections.Concurrent" =>
                type.GetProperty(nameof(HashSet<>.Comparer)),
            "System.Collections.Immutable" =>
                type.GetProperty(nameof(ImmutableHashSet<>.KeyComparer)),
            _ => null,
        };
        return property?.GetValue(collection);
    }

    private static bool HasConstructor(JsonTypeInfo contract) => contract.CreateObject is not null
        || (!contract.Type.IsAbstract
            && contract.ConstructorAttributeProvider is ConstructorInfo constructor
            && constructor.GetParameters().Length == contract.Properties.Count(
                member => member.AssociatedParameter is { IsMemberInitializer: false }));

    private static bool CanRead(string json, JsonTypeInfo contract)
    {
        try
        {
            JsonSerializer.Deserialize(json, contract);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The type's own code may refuse an empty collection.
            return true;
        }
    }
}
