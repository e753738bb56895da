using System.Collections;
using System.Numerics;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.ConstrainedExecution;
using System.Runtime.Loader;
using Akka.Actor;
using Akka.Util;
using Hyperion;
using UriText = Gossip.Actors.Runtime.ActorState.UriText;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Serializes a topic actor's state with Hyperion, on the actor's own turn. Reading creates objects
/// of the state's declared types alone, and of those that the actor adds.
/// </summary>
/// <param name="system">Resolves the references to actors in a state.</param>
/// <param name="assembly">The actor's assembly; its load context resolves the types.</param>
/// <param name="types">The state's type, and further ones that it may contain.</param>
/// <param name="save">Returns the current state.</param>
/// <param name="restore">Restores a saved state.</param>
internal sealed class ActorState(
    ActorSystem system, Assembly assembly, DeclaredTypes types, Func<object> save,
    Action<object> restore)
{
    /// <summary>The options are part of the stored format.</summary>
    private readonly Serializer _serializer = new(SerializerOptions.Default
        .WithVersionTolerance(true)
        .WithPreserveObjectReferences(true)
        .WithIgnoreSerializable(true)
        .WithDisallowUnsafeType(true)
        .WithTypeFilter(types)
        .WithSurrogates([
            Surrogate.Create<Uri, UriText>(
                uri => new(uri.OriginalString),
                saved => new(saved.Text, UriKind.RelativeOrAbsolute)),
            Surrogate.Create<ISurrogated, ISurrogate>(
                value => value.ToSurrogate(system), saved => saved.FromSurrogate(system)),
        ])
        .WithSerializerFactory([new BigIntegerFormat()]));

    public StateShape Shape { get; } = new(types.Root, types.OfApplication);

    /// <summary>
    /// Serializes the state, and reads it once, so that an undeclared type fails now and not after
    /// a restart.
    /// </summary>
    /// <exception cref="Exception">Any reason why the state cannot be written.</exception>
    public byte[] Save()
    {
        var state = save();
        RefuseComparers(state);
        var bytes = Write(state);
        Read(bytes);
        return bytes;
    }

    /// <summary>Restores the state; returns why that failed, or null.</summary>
    /// <param name="bytes">The saved state.</param>
    /// <param name="shape">Its shape; empty in a snapshot of release 50a6274.</param>
    public string? Restore(byte[] bytes, IReadOnlyDictionary<string, string>? shape = null)
    {
        var hasShape = shape is { Count: > 0 };
        var difference = hasShape ? Shape.DifferenceFrom(shape!) : Shape.DifferenceFrom(bytes);
        return difference ?? FailureOf(() =>
        {
            var state = Read(bytes);
            difference = hasShape ? null : Shape.NewEnumIn(Write(state), bytes);
            if (difference is null)
            {
                restore(state);
            }
        }) ?? difference;
    }

    /// <summary>Runs code that restores a state; returns why it failed, or null.</summary>
    public static string? FailureOf(Action restoring)
    {
        try
        {
            restoring();
            return null;
        }
#pragma warning disable CA1031 // Not swallowed: the feed replays, or parks the actor.
        catch (Exception e) when (e is not OutOfMemoryException)
#pragma warning restore CA1031
        {
            return $"{e.GetType().Name}: {e.Message}";
        }
    }

    /// <summary>
    /// Refuses collections with a comparer, which Hyperion does not write: a dictionary that
    /// ignores case would no longer do so after a restart. Checks the state and its fields, not
    /// each element.
    /// </summary>
    private static void RefuseComparers(object state)
    {
        var parts = state is IEnumerable
            ? [state]
            : DeclaredTypes.FieldsOf(state.GetType()).Select(field => field.GetValue(state));
        foreach (var part in parts.OfType<IEnumerable>())
        {
            if (part.GetType().GetProperties().Any(p => IsOwnComparer(p, part)))
            {
                throw new NotSupportedException(
                    $"A {part.GetType().Name} has a comparer, which cannot be saved. Save a copy "
                    + "without it, and set the comparer again in restore.");
            }
        }
    }

    private static bool IsOwnComparer(PropertyInfo property, object collection)
    {
        var type = property.PropertyType;
        var kind = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        var usual = kind == typeof(IEqualityComparer<>) ? typeof(EqualityComparer<>)
            : kind == typeof(IComparer<>) ? typeof(Comparer<>)
            : null;
        if (usual is null || property.GetValue(collection) is not { } comparer)
        {
            return false;
        }

        // Strings are equal by ordinal anyway; their usual order is the culture's.
        return !comparer.Equals(usual.MakeGenericType(type.GenericTypeArguments)
                .GetProperty(nameof(Comparer<>.Default))!.GetValue(null))
            && !(kind == typeof(IEqualityComparer<>) && comparer.Equals(StringComparer.Ordinal));
    }

    private byte[] Write(object state)
    {
        using var stream = new MemoryStream();
        _serializer.Serialize(state, stream);
        return stream.ToArray();
    }

    private object Read(byte[] bytes)
    {
        using var scope = AssemblyLoadContext.EnterContextualReflection(assembly);
        return _serializer.Deserialize<object>(new MemoryStream(bytes));
    }
}

/// <summary>
/// Type filter for a state: the types named, what their fields declare, and .NET's values and
/// collections. Hyperion's own filter compares two spellings of a name and finds none equal.
/// </summary>
internal sealed class DeclaredTypes : ITypeFilter
{
    private readonly HashSet<string> _names = [typeof(UriText).FullName!];
    private readonly List<Type> _ofApplication = [];

    public DeclaredTypes(Type root, params Type[] further)
    {
        Root = root;
        foreach (var type in further.Prepend(root))
        {
            Add(type);
        }
    }

    /// <summary>The type of the state.</summary>
    public Type Root { get; }

    /// <summary>The types that are not part of .NET; generic ones by their definition.</summary>
    public IReadOnlyList<Type> OfApplication => _ofApplication;

    /// <summary>The fields of a type, with the private ones of its base classes.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type type)
    {
        for (var part = type; part is not null; part = part.BaseType)
        {
            foreach (var field in part.GetFields(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic
                | BindingFlags.DeclaredOnly))
            {
                yield return field;
            }
        }
    }

    public bool IsAllowed(string typeName) =>
        HyperionManifest.ParseName(typeName) is { } name && IsAllowed(name);

    private bool IsAllowed(TypeName name) =>
        name.IsArray ? IsAllowed(name.GetElementType())
        : name.IsConstructedGenericType
            ? IsAllowed(name.GetGenericTypeDefinition())
                && name.GetGenericArguments().All(IsAllowed)
        : _names.Contains(name.FullName)
            || name.FullName.StartsWith("System.Collections.", StringComparison.Ordinal)
            || Type.GetType(name.FullName) is { } type && IsValue(type);

    /// <summary>Whether a .NET type runs no code when it is created or finalized.</summary>
    private static bool IsValue(Type type) =>
        IsNumeric(type)
        || type == typeof(string) || type == typeof(object) || type == typeof(Nullable<>)
        || type == typeof(BigInteger) || type == typeof(Uri) || type == typeof(Version)
        || type.FullName!.StartsWith("System.ValueTuple`", StringComparison.Ordinal);

    /// <summary>
    /// Whether a type consists of numbers only, like a date. Pointers do not count: with a forged
    /// one, a handle would free memory that is not its own.
    /// </summary>
    private static bool IsNumeric(Type type) =>
        type.IsPrimitive
            ? type != typeof(nint) && type != typeof(nuint)
            : type.IsEnum
                || type.IsValueType && !type.IsGenericType
                    && FieldsOf(type).All(field => IsNumeric(field.FieldType));

    private void Add(Type type)
    {
        if (type.HasElementType)
        {
            Add(type.GetElementType()!);
            return;
        }

        foreach (var argument in type.GetGenericArguments())
        {
            Add(argument);
        }

        var isOfNet = JsonTypes.IsOfNet(type);
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (type.FullName is null
            || type.IsSubclassOf(typeof(Delegate))
            || type.IsSubclassOf(typeof(CriticalFinalizerObject))
            || isOfNet && !IsValue(type)
            || !_names.Add(definition.FullName!)
            || isOfNet)
        {
            return;
        }

        _ofApplication.Add(definition);
        foreach (var field in FieldsOf(type))
        {
            Add(field.FieldType);
        }
    }
}
