using System.Collections;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Akka.Actor;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Hashes a command, to tell a retry from another command with the same id. The hash covers the
/// name of its type and its public properties and fields, and is the same in every process.
/// </summary>
internal static class CommandContent
{
    /// <summary>Most levels of sets and dictionaries within each other.</summary>
    private const int DepthMax = 8;

    [ThreadStatic]
    private static int _depth;

    private static readonly JsonSerializerOptions Options = new()
    {
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new Special() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>Returns 0 for a command that cannot be written as JSON: it never conflicts.
    /// </summary>
    public static ulong HashOf(EntityCommand command)
    {
        if (JsonOf(command) is not { } json)
        {
            return 0;
        }

        var text = $"{command.CommandId} {command.Command.GetType().Name} {json}";
        return (ulong)Hash.Of("gossip/command/1", Encoding.UTF8.GetBytes(text)).Prefix;
    }

    /// <summary>Estimates the memory that a waiting command takes.</summary>
    public static long SizeOf(EntityCommand command) => JsonOf(command)?.Length ?? 0;

    private static string? JsonOf(EntityCommand command)
    {
        try
        {
            _depth = 0;
            return JsonSerializer.Serialize(command.Command, Options);
        }
#pragma warning disable CA1031 // Commands need not be serializable, and their getters may throw.
        catch (Exception e) when (e is not OutOfMemoryException)
#pragma warning restore CA1031
        {
            return null;
        }
    }

    /// <summary>Handles the types whose plain JSON would differ between a command and its retry.
    /// </summary>
    private sealed class Special : JsonConverterFactory
    {
        /// <summary>These are no content, and reading a task's result would block.</summary>
        private static readonly Type[] Skipped =
        [
            typeof(Task), typeof(Delegate), typeof(Stream), typeof(CancellationToken),
            typeof(ICanTell),
        ];

        private static readonly Type[] Unordered =
        [
            typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IImmutableSet<>), typeof(IDictionary<,>),
            typeof(IReadOnlyDictionary<,>),
        ];

        public override bool CanConvert(Type typeToConvert) =>
            Skipped.Any(typeToConvert.IsAssignableTo)
            || typeToConvert.GetInterfaces().Append(typeToConvert).Any(type => type.IsGenericType
                && Unordered.Contains(type.GetGenericTypeDefinition()));

        public override JsonConverter CreateConverter(
            Type typeToConvert, JsonSerializerOptions options) => (JsonConverter)Activator
            .CreateInstance(typeof(Sorted<>).MakeGenericType(typeToConvert))!;
    }

    /// <summary>Writes the items of a collection in order; anything else as an empty one.</summary>
    private sealed class Sorted<T> : JsonConverter<T>
    {
        public override T Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Commands can be serialized but not deserialized.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            // A nested serializer starts at depth 0 and would not notice a cycle.
            if (_depth >= DepthMax)
            {
                throw new JsonException("The command contains itself.");
            }

            var items = (value as IEnumerable)?.Cast<object>() ?? [];
            writer.WriteStartArray();
            _depth++;
            foreach (var item in items.Select(item => JsonSerializer.Serialize(item, options))
                .Order(StringComparer.Ordinal))
            {
                writer.WriteRawValue(item, skipInputValidation: true);
            }

            _depth--;
            writer.WriteEndArray();
        }
    }
}
