using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;
using System.Text;
using Hyperion;
using Hyperion.ValueSerializers;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Reads the manifests in Hyperion's format. Before the first value of a type, Hyperion writes a
/// marker, the name of the type, the number of its fields and their names. When it reads, it skips
/// these names and assigns the values by position.
/// </summary>
internal static class HyperionManifest
{
    /// <summary>The marker and the length of the type's name.</summary>
    private const int PrefixBytes = 1 + sizeof(int);

    private static readonly Serializer Writer =
        new(SerializerOptions.Default.WithVersionTolerance(true));

    /// <summary>Returns the names of the fields that Hyperion writes, in its order.</summary>
    public static string[] FieldsOf(Type type)
    {
        using var stream = new MemoryStream();
        new ObjectSerializer(type).WriteManifest(stream, Writer.GetSerializerSession());
        return FieldsIn(stream.ToArray(), type) ?? [];
    }

    /// <summary>
    /// Returns the type of the elements if Hyperion writes them in place of the type's fields, and
    /// otherwise null. It does so for a collection that it can count and fill again.
    /// </summary>
    public static Type? ElementOf(Type type)
    {
        const BindingFlags All =
            BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var sequence = type.GetInterfaces().FirstOrDefault(
            face => face.IsGenericType && face.GetGenericTypeDefinition() == typeof(IEnumerable<>));
        if (sequence is null
            || !type.GetProperties().Any(p => p.Name == "Count" && p.PropertyType == typeof(int)))
        {
            return null;
        }

        var canAdd = type.GetMethods(All).Any(method => method.Name == "Add"
            && method.GetParameters().Length == 1
            && (method.ReturnType == typeof(void) || method.ReturnType == typeof(bool)));
        var canFill = type.GetConstructors(All).Any(made => made.GetParameters() switch
        {
            [] => canAdd,
            [var only] => only.ParameterType == sequence,
            _ => false,
        });
        return canFill ? sequence.GenericTypeArguments[0] : null;
    }

    /// <summary>
    /// Returns the names of the fields that a type had when the bytes were written, or null if
    /// they contain no value of it. A generic type is given by its definition.
    /// </summary>
    public static string[]? FieldsIn(ReadOnlySpan<byte> bytes, Type type)
    {
        var name = Encoding.UTF8.GetBytes(type.FullName!);
        for (var at = PrefixBytes;
            at < bytes.Length && bytes[at..].IndexOf(name) is >= 0 and var offset;
            at += offset + 1)
        {
            if (Read(bytes[(at + offset - PrefixBytes)..], type) is { } fields)
            {
                return fields;
            }
        }

        return null;
    }

    /// <summary>Parses the name of a type as Hyperion writes it; null if it is invalid.</summary>
    public static TypeName? ParseName(string name) =>
        TypeName.TryParse(name.Replace(",%core%", "", StringComparison.Ordinal), out var parsed)
            ? parsed
            : null;

    /// <summary>Returns null unless the bytes begin with a manifest of this type.</summary>
    private static string[]? Read(ReadOnlySpan<byte> bytes, Type type)
    {
        var rest = bytes[1..];
        if (bytes[0] != ObjectSerializer.ManifestVersion
            || ReadText(ref rest) is not { } text
            || ParseName(text) is not { } name
            || (name.IsConstructedGenericType ? name.GetGenericTypeDefinition() : name).FullName
                != type.FullName
            || rest.IsEmpty)
        {
            return null;
        }

        var fields = new string[rest[0]];
        rest = rest[1..];
        for (var i = 0; i < fields.Length; i++)
        {
            if (ReadText(ref rest) is not { } field)
            {
                return null;
            }

            fields[i] = field;
        }

        return fields;
    }

    private static string? ReadText(ref ReadOnlySpan<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadInt32LittleEndian(bytes, out var length)
            || length < 0 || length > bytes.Length - sizeof(int))
        {
            return null;
        }

        var text = Encoding.UTF8.GetString(bytes.Slice(sizeof(int), length));
        bytes = bytes[(sizeof(int) + length)..];
        return text;
    }
}
