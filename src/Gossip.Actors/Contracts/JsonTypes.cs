using System.Collections.ObjectModel;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors;

/// <summary>Says how the values of a type are created when JSON is read.</summary>
internal static class JsonTypes
{
    /// <summary>
    /// Collections that System.Text.Json writes but cannot create, each with one that it can.
    /// </summary>
    private static readonly Dictionary<Type, Type> Substitutes = new()
    {
        [typeof(IReadOnlySet<>)] = typeof(HashSet<>),
        [typeof(ReadOnlySet<>)] = typeof(HashSet<>),
        [typeof(ReadOnlyCollection<>)] = typeof(List<>),
        [typeof(ReadOnlyDictionary<,>)] = typeof(Dictionary<,>),
    };

    public static bool IsOfNet(Type type) =>
        $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    /// <summary>The serializer writes a stack from the top, and pushes in the same order.</summary>
    public static bool IsStack(Type type) =>
        IsOfNet(type) && type.Name.EndsWith("Stack`1", StringComparison.Ordinal);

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
    public static object? WithComparerOf(object? replaced, object? value)
    {
        return value is not null && ComparerOf(replaced) is { } comparer
            && !comparer.Equals(ComparerOf(value))
                ? Activator.CreateInstance(replaced!.GetType(), value, comparer)
                : value;

        static object? ComparerOf(object? collection) => collection?.GetType() is
        { Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" } type
            ? type.GetProperty(nameof(HashSet<>.Comparer))?.GetValue(collection)
            : null;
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
        JsonTypeInfoKind.Object => contract.PolymorphismOptions is not null
            || HasConstructor(contract) || SpareConstructorOf(contract) is not null,
        JsonTypeInfoKind.Enumerable => CanRead("[]", contract),
        JsonTypeInfoKind.Dictionary => CanRead("{}", contract),
        _ => true,
    };

    private static bool HasConstructor(JsonTypeInfo contract) => contract.CreateObject is not null
        || (!contract.Type.IsAbstract
            && contract.ConstructorAttributeProvider is ConstructorInfo constructor
            && constructor.GetParameters().Length
                == contract.Properties.Count(member => member.AssociatedParameter is not null));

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
    }
}
