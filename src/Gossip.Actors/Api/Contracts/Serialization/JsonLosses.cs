using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>Finds what a type loses in JSON, at any depth, and says how to keep it.</summary>
/// <param name="standard">The settings that ignore read-only members.</param>
/// <param name="complete">The settings that read them.</param>
internal sealed class JsonLosses(JsonSerializerOptions standard, JsonSerializerOptions complete)
{
    private static readonly string[] KindsOfValue = ["{}", "[]", "\"\"", "0", "true"];

    private readonly HashSet<Type> _seen = [];
    private readonly List<string> _found = [];

    /// <summary>Returns sentences that name each loss and its remedy; null if there is none.
    /// </summary>
    public string? Find(Type root)
    {
        try
        {
            Search(root, null);
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            // The serializer refuses the type altogether.
            _found.Add(e.Message);
        }

        return _found.Count == 0 ? null : string.Join(' ', _found.Distinct());
    }

    /// <summary>Returns why no value of a type is read, regardless of its members; or null.
    /// </summary>
    private static string? ObstacleOf(JsonTypeInfo contract)
    {
        var type = contract.Type;
        var converter = contract.Converter.GetType();
        var isBuiltIn = converter.Assembly == typeof(JsonSerializer).Assembly;
        var orConverter = $"or add a converter for {JsonTypes.NameInCode(type)}.";
        return contract.Kind switch
        {
            JsonTypeInfoKind.None when isBuiltIn && type == typeof(object) =>
                "is always read as a JsonElement. Declare the actual type, or JsonElement.",
            JsonTypeInfoKind.None
                when isBuiltIn && converter.Name.StartsWith("Unsupported", StringComparison.Ordinal)
                => $"is not supported by System.Text.Json. Use another type, {orConverter}",
            JsonTypeInfoKind.Union when contract.TypeClassifier is null && contract.UnionCases.Any(
                one => contract.Options.GetTypeInfo(one.CaseType).Kind == JsonTypeInfoKind.Union) =>
                $"has another union as a case. List the cases of that one instead, {orConverter}",
            JsonTypeInfoKind.Union when IsAmbiguous(contract) =>
                "has cases that JSON cannot tell apart. If they are objects, mark it with "
                + "[JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]. "
                + $"Otherwise, use another classifier, {orConverter}",
            _ when HasMembers(contract) && !JsonTypes.CanCreate(contract) => type.IsAbstract
                ? "is abstract. List each of its derived types on it with "
                    + $"[JsonDerivedType(typeof(Derived), \"name\")], {orConverter}"
                : "has no constructor whose parameters match its properties. Mark such a "
                    + $"constructor with [JsonConstructor], {orConverter}",
            not (JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary) => null,
            _ when !JsonTypes.CanCreate(contract) || IsDerivedFromStack(type) =>
                $"is a collection that cannot be read. Use a List or a Dictionary, {orConverter}",
            _ when contract.KeyType is { } key && (key == typeof(object)
                || contract.Options.GetTypeInfo(key).Kind != JsonTypeInfoKind.None) =>
                $"has keys that are not text in JSON. Use a list of pairs, {orConverter}",
            _ when JsonTypes.DataBesideElements(type).ToArray() is [_, ..] members =>
                $"is written as a collection, without {string.Join(", ", members)}. Use a class "
                + $"that contains a collection, {orConverter}",
            _ => null,
        };
    }

    /// <summary>An option of F# has the kind of its content, which is its element.</summary>
    private static bool HasMembers(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, ElementType: null };

    /// <summary>The serializer pushes the elements in the order in which it has popped them.
    /// </summary>
    private static bool IsDerivedFromStack(Type type) => type.BaseType is { } parent
        && (parent.Name == typeof(Stack<>).Name || parent.Name == typeof(ConcurrentStack<>).Name
            || IsDerivedFromStack(parent));

    /// <summary>The serializer writes such a union, and objects only when it reads one.</summary>
    private static bool IsAmbiguous(JsonTypeInfo union) =>
        union.TypeClassifier is null && KindsOfValue.Any(json =>
        {
            try
            {
                JsonSerializer.Deserialize(json, union);
                return false;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                return e.Message.Contains("ambiguous", StringComparison.OrdinalIgnoreCase);
            }
        });

    /// <param name="type">The type of a member, of its elements, or of the root.</param>
    /// <param name="member">The path to the member that has such values; null for the root.</param>
    private void Search(Type type, string? member)
    {
        var contract = JsonTypes.ContractOf(type, complete);
        var name = JsonTypes.NameInCode(contract.Type);
        var subject = member is null ? name : $"{member} uses the type {name}, which";

        // A message of an abstract type is written under the name of its runtime type.
        var isBase = member is null && type.IsAbstract && HasMembers(contract);
        if (!isBase && ObstacleOf(contract) is { } obstacle)
        {
            _found.Add($"{subject} {obstacle}");
            return;
        }

        if (!_seen.Add(contract.Type))
        {
            return;
        }

        // A converter hides the elements of a collection.
        IEnumerable<Type> parts = contract switch
        {
            { ElementType: { } element } => [element],
            { Kind: JsonTypeInfoKind.Union } => contract.UnionCases.Select(one => one.CaseType),
            { Kind: JsonTypeInfoKind.None } when JsonTypes.IsOfNet(contract.Type) =>
                contract.Type.GenericTypeArguments,
            _ => [],
        };
        foreach (var part in parts)
        {
            Search(part, member ?? name);
        }

        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            if (derived.TypeDiscriminator is null && derived.DerivedType != contract.Type
                && contract.TypeClassifier is null)
            {
                var listed = JsonTypes.NameInCode(derived.DerivedType);
                _found.Add(
                    $"{subject} lists {listed} without a name, so readers cannot recognize it. "
                    + $"Use [JsonDerivedType(typeof({listed}), \"name\")].");
            }

            Search(derived.DerivedType, member);
        }

        if (HasMembers(contract) && !contract.Type.IsAbstract)
        {
            SearchMembers(contract, member ?? name, subject);
        }
    }

    private void SearchMembers(JsonTypeInfo contract, string path, string subject)
    {
        var name = JsonTypes.NameInCode(contract.Type);
        var members = new JsonReadOnlyMembers(standard.GetTypeInfo(contract.Type));
        string[] lost = [.. members.Lost.Select(NameOf)];
        var fields = members.FindLostFields().ToLookup(field => field.IsPublic, JsonTypes.NameOf);
        var ifForeign = $"If you cannot change the type, add a converter for {name}. Otherwise,";
        if (fields[true].Any())
        {
            _found.Add(
                $"{subject} is written without the fields {string.Join(", ", fields[true])}. Mark "
                + "them with [JsonInclude], or set IncludeFields in the JSON options.");
        }
        else if (lost.Length > 0)
        {
            _found.Add(
                $"{subject} is read back without {string.Join(", ", lost)}. {ifForeign} give such "
                + "a property a setter, mark the field behind it with [JsonInclude], or list the "
                + "derived types of an abstract one with [JsonDerivedType].");
        }
        else if (fields[false].Any())
        {
            _found.Add(
                $"{subject} is read back without its private {string.Join(", ", fields[false])}. "
                + $"{ifForeign} mark such a member with [JsonInclude].");
        }

        foreach (var member in contract.Properties)
        {
            if (member is { CustomConverter: null, IsExtensionData: false, AttributeProvider: { } }
                && members.IsRead(member))
            {
                Search(member.PropertyType, $"{path}.{NameOf(member)}");
            }
        }

        static string NameOf(JsonPropertyInfo member) =>
            (member.AttributeProvider as MemberInfo)?.Name ?? member.Name;
    }
}
