using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Text.Json.Serialization;

namespace Gossip.Tests.Library.Json;

/// <summary>
/// The ways in which people write a type around other values. Each is a generic method, whose
/// return type is the declared type.
/// </summary>
internal static class Wrappers
{
    public static readonly MethodInfo[] All =
    [
        .. new[] { typeof(Ordinary), typeof(Doubtful) }
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static))
            .OrderBy(method => method.Name, StringComparer.Ordinal),
    ];

    public static readonly MethodInfo Record = typeof(Ordinary).GetMethod(nameof(Ordinary.Record))!;

    private interface IHolder<T>;

    public static Promise PromiseOf(MethodInfo wrapper) =>
        wrapper.DeclaringType == typeof(Ordinary) ? Promise.Arrives : Promise.None;

    public static Shape Around(Shape inner, MethodInfo wrapper)
    {
        var method = wrapper.MakeGenericMethod(inner.Type);
        return new(
            method.ReturnType,
            random => method.Invoke(
                null, [.. method.GetParameters().Select(_ => inner.Create(random))]),
            PromiseOf(wrapper) == Promise.None ? Promise.None : inner.Promise);
    }

    private static class Ordinary
    {
        public static Box<T> Record<T>(T a) => new(a);

        public static Pair<T> RecordStruct<T>(T a, T b) => new(a, b);

        public static Box<Pair<T>?> NullableStruct<T>(T a, T b) => new(new(a, b));

        public static Frozen<T> StructWithGetter<T>(T a) => new(a);

        public static Settable<T> Setters<T>(T a, T b) => new() { First = a, Second = b };

        public static Guarded<T> PrivateSetter<T>(T a) => Guarded<T>.Of(a);

        public static Aggregate<T> PrivateList<T>(T a, T b) => new Aggregate<T>().Add(a).Add(b);

        public static Included<T> IncludedField<T>(T a) => new() { Value = a };

        public static Tuple<T, int> TupleClass<T>(T a) => new(a, 1);

        public static T[] Array<T>(T a, T b) => [a, b];

        public static List<T> List<T>(T a, T b) => [a, b];

        public static IReadOnlyList<T> ReadOnlyList<T>(T a, T b) => [a, b];

#pragma warning disable CA1859 // The declared type is what the test is about.
        public static IReadOnlySet<T> ReadOnlySet<T>(T a, T b) => new HashSet<T> { a, b };
#pragma warning restore CA1859

        public static ImmutableArray<T> ImmutableArray<T>(T a, T b) => [a, b];

        public static Stack<T> Stack<T>(T a, T b) => new([a, b]);

        public static Queue<T> Queue<T>(T a, T b) => new([a, b]);

        public static Dictionary<string, T> Dictionary<T>(T a, T b) =>
            new() { ["First"] = a, ["first"] = b };

        public static Listed<T> ListedDerived<T>(T a, T b) => new ListedChild<T>(a, b);

        public static Outcome<T> Union<T>(T a) => new Box<T>(a);

        public static Classified<T> ClassifiedUnion<T>(T a, T b) => new Pair<T>(a, b);
    }

    private static class Doubtful
    {
        public static (T, int) Tuple<T>(T a) => (a, 1);

        public static Fielded<T> PublicField<T>(T a) => new() { Value = a };

        public static Hidden<T> PrivateField<T>(T a) => new(a);

        public static Secretive<T> InternalProperty<T>(T a, T b) => new(a) { Secret = b };

        public static Compared<T> FieldInEquals<T>(T a) => new Compared<T>().With(a);

        public static Renamed<T> OtherParameterName<T>(T a) => new(a);

        public static Open<T> UnlistedDerived<T>(T a, T b) => new OpenChild<T>(a, b);

        public static Box<Open<T>> NestedDerived<T>(T a, T b) => new(new OpenChild<T>(a, b));

        public static Box<Open<T>> DerivedWithoutMembers<T>(T a) => new(new OpenMarker<T>(a));

        public static Nameless<T> NamelessDerived<T>(T a, T b) => new NamelessChild<T>(a, b);

        public static Box<Tolerant<T>> FallingBack<T>(T a, T b) => new(new TolerantChild<T>(a, b));

        public static List<IHolder<T>> Interfaces<T>(T a) => [new Box<T>(a)];

        public static Box<object?> Untyped<T>(T a) => new(a);

        public static Ambiguous<T> AmbiguousUnion<T>(T a, T b) => new Pair<T>(a, b);

        public static Bare<T> BareUnion<T>(T a) => new(a);

        public static Bare<Outcome<T>> NestedUnion<T>(T a) => new(new Outcome<T>(new Box<T>(a)));

        public static ReadOnlyCollection<T> ReadOnlyCollection<T>(T a) => new([a]);

        public static FrozenSet<T> FrozenSet<T>(T a) => new[] { a }.ToFrozenSet();

        public static ConcurrentBag<T> Bag<T>(T a) => [a];

        public static Page<T> ListWithProperty<T>(T a) => new(a) { Total = 7 };

        public static Undo<T> DerivedStack<T>(T a, T b) => new Undo<T>().With(a).With(b);

        public static T[,] Matrix<T>(T a, T b) => new[,] { { a, b } };

        public static Dictionary<Box<T>, int> Keys<T>(T a) => new() { [new(a)] = 1 };

        public static Lazy<T> Lazy<T>(T a) => new(a);
    }

    private sealed record Box<T>(T TheValue) : IHolder<T>;

    private readonly record struct Pair<T>(T First, T Second);

    private readonly struct Frozen<T>(T value)
    {
        public T Value { get; } = value;
    }

    private sealed class Settable<T>
    {
        public required T First { get; init; }

        public T? Second { get; set; }
    }

    private sealed class Guarded<T>
    {
        private Guarded()
        {
        }

        public T? TheValue { get; private set; }

        public bool IsEmpty => TheValue is null;

        public static Guarded<T> Of(T value) => new() { TheValue = value };
    }

    private sealed class Aggregate<T>
    {
        private readonly List<T> _items = [];

        public IReadOnlyList<T> Items => _items.AsReadOnly();

        public int Count => _items.Count;

        public Aggregate<T> Add(T item)
        {
            _items.Add(item);
            return this;
        }
    }

    private sealed class Included<T>
    {
        [JsonInclude]
        public T? Value;
    }

    private sealed class Fielded<T>
    {
        public T? Value;

        public int Id { get; set; }
    }

    private readonly struct Hidden<T>(T value)
    {
        public T Open() => value;
    }

    private sealed record Secretive<T>(T Value)
    {
        internal T? Secret { get; init; }
    }

    private sealed class Compared<T>
    {
        private T? _value;

        public int Id { get; set; }

        public Compared<T> With(T value)
        {
            _value = value;
            return this;
        }

        public override bool Equals(object? obj) =>
            obj is Compared<T> other && Equals(_value, other._value);

        public override int GetHashCode() => Id;
    }

    private sealed class Renamed<T>(T content)
    {
        public T Value { get; } = content;
    }

    [JsonDerivedType(typeof(ListedChild<>), "child")]
    private abstract record Listed<T>(T First);

    private sealed record ListedChild<T>(T First, T Second) : Listed<T>(First);

    private record Open<T>(T First);

    private sealed record OpenChild<T>(T First, T Second) : Open<T>(First);

    private sealed record OpenMarker<T>(T First) : Open<T>(First);

    [JsonDerivedType(typeof(NamelessChild<>))]
    private record Nameless<T>(T First);

    private sealed record NamelessChild<T>(T First, T Second) : Nameless<T>(First);

    [JsonPolymorphic(
        UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType)]
    [JsonDerivedType(typeof(Tolerant<>), "base")]
    private record Tolerant<T>(T First);

    private sealed record TolerantChild<T>(T First, T Second) : Tolerant<T>(First);

    private union Outcome<T>(Box<T>, int);

    private union Ambiguous<T>(Box<T>, Pair<T>);

    private union Bare<T>(T, long[]);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Classified<T>(Box<T>, Pair<T>);

    private sealed class Page<T> : List<T>
    {
        public Page()
        {
        }

        public Page(T item) => Add(item);

        public int Total { get; set; }
    }

    private sealed class Undo<T> : Stack<T>
    {
        public Undo<T> With(T item)
        {
            Push(item);
            return this;
        }
    }
}
