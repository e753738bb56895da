using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Features.TopicActors.State;

/// <summary>
/// Compares a state with the copy that a serializer gave back: every field at every depth, the
/// runtime types, the comparers of collections, and which changeable objects are shared.
/// </summary>
internal sealed class StateComparison
{
    private static readonly ConditionalWeakTable<Type, Layout> Layouts = [];

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the first difference, such as "state.Items[] would change".</summary>
    public static string? Of(object state, object? copy) =>
        new StateComparison().Compare(state, copy) is { } difference ? $"state{difference}" : null;

    /// <summary>Returns the path below these values, followed by the difference.</summary>
    private string? Compare(object? original, object? copy)
    {
        const string Changes = " would change";
        if (original is null || copy is null)
        {
            return original == copy ? null : Changes;
        }

        var type = original.GetType();
        if (type != copy.GetType())
        {
            // An interface such as IReadOnlyList comes back as a list, which behaves the same.
            return original is IList { IsFixedSize: true } items && copy is IList list
                ? CompareElements(items, list)
                : $" is a {type.Name} and would come back as a {copy.GetType().Name}";
        }

        var layout = Layouts.GetValue(type, known => new(known));
        if (layout.IsLeaf)
        {
            return original.Equals(copy) ? null : Changes;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        if (layout.HasIdentity && original is not Array { Length: 0 } && !_seen.Add(original))
        {
            return " is also referenced elsewhere in the state, and would become a copy";
        }

        foreach (var field in layout.Fields)
        {
            if (Compare(field.GetValue(original), field.GetValue(copy)) is { } difference)
            {
                return $".{JsonTypes.NameOf(field)}{difference}";
            }
        }

        return !layout.IsCollection ? null
            : layout.Comparers.Any(c => !IsSame(c.GetValue(original), c.GetValue(copy)))
                ? " has a comparer, which is not saved"
            : CompareElements((IEnumerable)original, (IEnumerable)copy);
    }

    private string? CompareElements(IEnumerable original, IEnumerable copy)
    {
        const string Changes = " would have other elements";
        if (original is IDictionary entries && copy is IDictionary copies)
        {
            // The order of a concurrent dictionary depends on how it grew.
            foreach (DictionaryEntry entry in entries)
            {
                if (!copies.Contains(entry.Key))
                {
                    return Changes;
                }

                if (Compare(entry.Value, copies[entry.Key]) is { } difference)
                {
                    return $"[]{difference}";
                }
            }

            return entries.Count == copies.Count ? null : Changes;
        }

        var others = copy.GetEnumerator();
        using var disposable = others as IDisposable;
        foreach (var element in original)
        {
            if (!others.MoveNext())
            {
                return Changes;
            }

            if (Compare(element, others.Current) is { } difference)
            {
                return $"[]{difference}";
            }
        }

        return others.MoveNext() ? Changes : null;
    }

    /// <summary>Strings are equal by ordinal anyway.</summary>
    private static bool IsSame(object? comparer, object? other) => Equals(comparer, other)
        || (StringComparer.Ordinal.Equals(comparer) && other == EqualityComparer<string>.Default);

    /// <summary>How the values of one type are compared.</summary>
    private sealed class Layout
    {
        public Layout(Type type)
        {
            var isOfNet = JsonTypes.IsOfNet(type);
            IsCollection = !type.IsValueType && type != typeof(string)
                && typeof(IEnumerable).IsAssignableFrom(type);
            IsLeaf = type.IsPrimitive || type.IsEnum
                || (isOfNet && !type.IsValueType && !IsCollection);

            // The fields of .NET's collections depend on their history; their elements count.
            Fields =
            [
                .. DeclaredTypes.FieldsOf(type).Where(field =>
                    type.IsValueType || !JsonTypes.IsOfNet(field.DeclaringType!)),
            ];
            Comparers =
            [
                .. type.GetProperties().Where(property => IsCollection
                    && property.PropertyType.Name is "IComparer`1" or "IEqualityComparer`1"),
            ];
            var isImmutable = IsCollection
                ? type.Namespace == "System.Collections.Immutable"
                : Fields.All(field => field.IsInitOnly)
                    && type.GetMethod(nameof(Equals), [typeof(object)])!.DeclaringType
                        != typeof(object);
            HasIdentity = !type.IsValueType && !isImmutable;
        }

        public bool IsLeaf { get; }

        public bool IsCollection { get; }

        /// <summary>Whether a program can tell one shared object from two equal ones.</summary>
        public bool HasIdentity { get; }

        public FieldInfo[] Fields { get; }

        public PropertyInfo[] Comparers { get; }
    }
}
