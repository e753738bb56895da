using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// The names and types of all members that a topic actor's state can contain. Hyperion assigns
/// values by position, so it would restore a snapshot of another shape into the wrong members.
/// </summary>
/// <param name="root">The type of the state.</param>
/// <param name="types">The application's types that the state can contain.</param>
internal sealed class StateShape(Type root, IReadOnlyList<Type> types)
{
    /// <summary>
    /// A description of the state's type, of each class and struct, and of each enum member, by
    /// name. It is saved with the snapshot.
    /// </summary>
    public IReadOnlyDictionary<string, string> Parts => field ??= types
        .SelectMany(PartsOf)
        .Prepend((Name: "the state", Description: $"{root}"))
        .ToDictionary(part => part.Name, part => part.Description, StringComparer.Ordinal);

    /// <summary>
    /// Returns how a saved shape differs from this one, or null. A new type or enum member is no
    /// difference, because the snapshot cannot contain it.
    /// </summary>
    public string? DifferenceFrom(IReadOnlyDictionary<string, string> saved) => saved
        .Where(part => Parts.GetValueOrDefault(part.Key) != part.Value)
        .OrderBy(part => !Parts.ContainsKey(part.Key))
        .Select(part => Describe(part.Key, part.Value, Parts.GetValueOrDefault(part.Key)))
        .FirstOrDefault();

    /// <summary>
    /// Returns how the field names in Hyperion's bytes differ from the current ones, or null. This
    /// is for snapshots that were saved without a shape. Their values name their own types, so
    /// Hyperion fails on a field whose type has changed.
    /// </summary>
    public string? DifferenceFrom(byte[] state) =>
        (from type in types
         where HyperionManifest.ElementOf(type) is null
         let saved = HyperionManifest.FieldsIn(state, type)
         where saved is not null
         let current = HyperionManifest.FieldsOf(type)
         where !saved.SequenceEqual(current)
         select Describe(type.FullName!, Join(saved), Join(current))).FirstOrDefault();

    /// <summary>
    /// Detects a number that was restored as an enum, which .NET allows: the state, written again,
    /// then contains an enum that the snapshot lacks.
    /// </summary>
    public string? NewEnumIn(byte[] rewritten, byte[] saved) => types
        .Where(type => type.IsEnum
            && HyperionManifest.FieldsIn(rewritten, type) is not null
            && HyperionManifest.FieldsIn(saved, type) is null)
        .Select(type => Describe("a member", "a number", type.FullName))
        .FirstOrDefault();

    private static IEnumerable<(string Name, string Description)> PartsOf(Type type)
    {
        if (type.IsEnum)
        {
            return type.GetFields(BindingFlags.Public | BindingFlags.Static).Select(member =>
                ($"{type.FullName}.{member.Name}",
                    FormattableString.Invariant($"{member.GetRawConstantValue()}")));
        }

        // The fields of a collection are not saved, so a library may change them.
        if (HyperionManifest.ElementOf(type) is { } element)
        {
            return [(type.FullName!, $"a collection of {element}")];
        }

        // The private fields of a base class such as Stack<T> depend on the version of .NET.
        var fields = DeclaredTypes.FieldsOf(type)
            .Where(field => !JsonTypes.IsOfNet(field.DeclaringType!))
            .ToLookup(field => field.Name);
        var members = HyperionManifest.FieldsOf(type)
            .SelectMany(name => fields[name])
            .Select(field => $"{field.Name}: {field.FieldType}{TupleNamesOf(field)}");
        return [(type.FullName!, Join(members))];
    }

    private static string TupleNamesOf(FieldInfo field) =>
        field.GetCustomAttribute<TupleElementNamesAttribute>() is { } tuple
            ? $" {Join(tuple.TransformNames)}"
            : "";

    private static string Join(IEnumerable<string?> members) => $"({string.Join(", ", members)})";

    /// <summary>Names properties as the source code does, not by their backing fields.</summary>
    private static string Describe(string name, string saved, string? current) =>
        $"the shape of its state has changed: {name} was {saved} and is now {current ?? "absent"}"
            .Replace(">k__BackingField", "", StringComparison.Ordinal)
            .Replace("<", "", StringComparison.Ordinal);
}
