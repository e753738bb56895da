using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Features.TopicActors.State;

/// <summary>
/// The fingerprint of a state that is stored as JSON: the path and kind of every member, such as
/// <c>state.Orders[].Total: integer</c>. It contains no names of classes, so they can be renamed.
/// </summary>
internal sealed class JsonShape
{
    /// <summary>The shape is part of every snapshot; this many paths take about 300 kB.</summary>
    private const int PartsMax = 4096;

    private readonly Dictionary<string, string> _parts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, JsonPropertyInfo> _members = new(StringComparer.Ordinal);

    public JsonShape(JsonTypeInfo root) =>
        Add("state", root, "", ImmutableDictionary<Type, string>.Empty);

    public IReadOnlyDictionary<string, string> Parts => _parts;

    /// <summary>
    /// Returns why a state of the saved shape cannot be read by name, or null. Members may be added
    /// or removed, but not both: that is what a rename looks like.
    /// </summary>
    public string? DifferenceFrom(IReadOnlyDictionary<string, string> saved)
    {
        var retyped = saved.Keys.Order(StringComparer.Ordinal).FirstOrDefault(
            path => _parts.TryGetValue(path, out var kind) && kind != saved[path]);
        var removed = saved.Keys.Except(_parts.Keys).Min(StringComparer.Ordinal);
        var added = _parts.Keys.Except(saved.Keys).Min(StringComparer.Ordinal);
        var change = retyped is not null
            ? $"{retyped} was {saved[retyped]} and is now {_parts[retyped]}"
            : removed is not null && added is not null
                ? $"{removed} was removed and {added} was added, which may be a rename"
                : null;
        return change is null
            ? null
            : $"the shape of its state has changed: {change}. To keep the state, give State a "
                + "higher version and an upgrade function";
    }

    /// <summary>Returns the members that were added to objects of a saved shape.</summary>
    public IEnumerable<JsonPropertyInfo> MembersNotIn(IReadOnlyDictionary<string, string> saved) =>
        _members
            .Where(member => !saved.ContainsKey(member.Key)
                && saved.ContainsKey(member.Key[..^(member.Value.Name.Length + 1)]))
            .Select(member => member.Value);

    /// <summary>
    /// Types of one kind read each other's values exactly or fail, like int and long.
    /// </summary>
    private static string KindOf(JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.Object => "an object",
        JsonTypeInfoKind.Dictionary => "a dictionary",
        JsonTypeInfoKind.Enumerable => JsonTypes.IsSet(contract.Type) ? "a set" : "a list",
        _ when contract.Type.IsEnum => "an enum",
        _ when Type.GetTypeCode(contract.Type) is >= TypeCode.SByte and <= TypeCode.UInt64 =>
            "an integer",
        _ when JsonTypes.IsOfNet(contract.Type) => contract.Type.Name,
        _ => "a value with a converter",
    };

    /// <summary>JSON calls the elements of a tuple Item1 and Item2, whatever their names.</summary>
    private static string TupleNamesOf(JsonPropertyInfo member) =>
        (member.AttributeProvider as MemberInfo)
            ?.GetCustomAttribute<TupleElementNamesAttribute>() is { } tuple
            ? $" ({string.Join(", ", tuple.TransformNames)})"
            : "";

    private void Add(
        string path, JsonTypeInfo contract, string remark, ImmutableDictionary<Type, string> above)
    {
        var options = contract.Options;
        if (Nullable.GetUnderlyingType(contract.Type) is { } value)
        {
            contract = options.GetTypeInfo(value);
        }

        if (_parts.Count == PartsMax)
        {
            throw new NotSupportedException($"The state has more than {PartsMax} members.");
        }

        if (above.TryGetValue(contract.Type, out var ancestor))
        {
            _parts[path] = $"like {ancestor}";
            return;
        }

        _parts[path] = KindOf(contract) + remark;
        above = above.Add(contract.Type, path);
        if (contract.KeyType is { } key)
        {
            Add($"{path}[key]", options.GetTypeInfo(key), "", above);
        }

        if (contract.ElementType is { } element)
        {
            Add($"{path}[]", options.GetTypeInfo(element), "", above);
        }

        foreach (var member in contract.Properties.Where(member => member.Get is not null))
        {
            var below = $"{path}.{member.Name}";
            _members[below] = member;
            Add(below, options.GetTypeInfo(member.PropertyType), TupleNamesOf(member), above);
        }

        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            Add(
                $"{path}<{derived.TypeDiscriminator}>", options.GetTypeInfo(derived.DerivedType),
                "", above);
        }
    }
}
