using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Finds what would let the states of two nodes differ: members that can be changed in place, and
/// collections whose order depends on hash codes.
/// </summary>
internal static class ImmutableTypes
{
    private static readonly FrozenSet<Type> Values = new[]
    {
        typeof(string), typeof(decimal), typeof(DateTimeOffset), typeof(DateTime), typeof(DateOnly),
        typeof(TimeOnly), typeof(TimeSpan), typeof(Guid), typeof(Uri), typeof(Version),
        typeof(Int128), typeof(UInt128), typeof(Did), typeof(EventId),
    }.ToFrozenSet();

    private static readonly FrozenSet<Type> Collections = new[]
    {
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableQueue<>),
        typeof(ImmutableStack<>), typeof(ImmutableSortedSet<>),
        typeof(ImmutableSortedDictionary<,>), typeof(Nullable<>),
    }.ToFrozenSet();

    /// <summary>The first member that is not allowed, with the reason; null when all are.</summary>
    public static string? Refuse(Type type) => Refuse(type, type.Name, []);

    private static string? Refuse(Type type, string path, HashSet<Type> seen)
    {
        if (type.IsPrimitive || type.IsEnum || Values.Contains(type) || !seen.Add(type))
        {
            return null;
        }

        if (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition()))
        {
            return type.GetGenericArguments()
                .Select(part => Refuse(part, path, seen)).FirstOrDefault(r => r is not null);
        }

        if (type.IsArray || type.IsInterface || type == typeof(object)
            || $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal))
        {
            return $"{path} has the type {type.Name}, which is mutable or has no fixed order; use "
                + "ImmutableArray, ImmutableSortedDictionary or ImmutableSortedSet";
        }

        if (!type.IsSealed && !type.IsDefined(typeof(JsonPolymorphicAttribute), inherit: false))
        {
            return $"{path} has the type {type.Name}, whose derived types would be stored "
                + "incompletely; seal it, or give it [JsonPolymorphic]";
        }

        return RefuseAll(type, path, seen);
    }

    /// <summary>Looks at a type, those that it derives from, and those that JSON names.</summary>
    private static string? RefuseAll(Type type, string path, HashSet<Type> seen)
    {
        for (var part = type; part != typeof(object) && part != typeof(ValueType);
            part = part.BaseType!)
        {
            if (RefuseMembers(part, path, seen) is { } refusal)
            {
                return refusal;
            }
        }

        return type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false)
            .Select(derived => Refuse(derived.DerivedType, path, seen))
            .FirstOrDefault(refusal => refusal is not null);
    }

    private static string? RefuseMembers(Type type, string path, HashSet<Type> seen)
    {
        const BindingFlags Own = BindingFlags.DeclaredOnly
            | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        foreach (var property in type.GetProperties(Own))
        {
            if (property.SetMethod is { } set && !set.ReturnParameter
                .GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)))
            {
                return $"{path}.{property.Name} can be set; use get or init";
            }
        }

        foreach (var field in type.GetFields(Own))
        {
            var name = field.Name.Split('<', '>') is [_, var property, ..] ? property : field.Name;
            if (type.GetProperty(name)?.GetMethod?.IsPublic is not true)
            {
                return $"{path}.{name} is private, and would not be stored; make it a property, "
                    + "or mark a property that has a readonly struct of a library with a "
                    + "[JsonConverter]";
            }

            if (!field.IsInitOnly)
            {
                return $"{path}.{name} can be set; make it readonly";
            }

            if (!IsConvertedValue(type.GetProperty(name)!)
                && Refuse(field.FieldType, $"{path}.{name}", seen) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    /// <summary>An example is NodaTime's Instant, whose converter stores its fields.</summary>
    private static bool IsConvertedValue(PropertyInfo property) =>
        property.IsDefined(typeof(JsonConverterAttribute))
        && (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType)
            is { IsGenericType: false } value
        && value.IsDefined(typeof(IsReadOnlyAttribute));
}
