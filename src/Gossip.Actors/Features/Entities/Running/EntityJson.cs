using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// How events and states are written as JSON: sorted collections as arrays in their order, so that
/// equal states have equal bytes. Unknown fields are ignored. The options of an application do
/// not apply, because nodes compare these bytes, and no later change may make an event unreadable.
/// </summary>
internal static class EntityJson
{
    public static JsonSerializerOptions Options { get; } = new()
    {
        Converters =
        {
            new SortedCollections(), new DidText(), new Ranges(), new JsonStringEnumConverter(),
        },
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    public static JsonReading Reading { get; } = new(Options);

    /// <summary>
    /// For what is published. The default escapes every letter outside ASCII and every character of
    /// HTML in six bytes, so that a text far below the limit of a message would not fit.
    /// </summary>
    public static JsonWriterOptions Compact { get; } =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <inheritdoc cref="Compact"/>
    public static byte[] WriteCompact<T>(T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, Compact);
        JsonSerializer.Serialize(json, value, Options);
        return buffer.WrittenSpan.ToArray();
    }

    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Options);

    /// <summary>Null when the value has something that JSON cannot hold.</summary>
    public static byte[]? TryWrite<T>(T value)
    {
        try
        {
            return Write(value);
        }
#pragma warning disable CA1031 // Events from anywhere make a state, and its getters may throw.
        catch (Exception e) when (e is not OutOfMemoryException)
#pragma warning restore CA1031
        {
            return null;
        }
    }

    /// <summary>Null when the bytes are no such value.</summary>
    public static T? Read<T>(byte[] bytes, Action<Type, Exception>? onIncomplete = null)
        where T : class
    {
        try
        {
            return (T?)Reading.Read(bytes, typeof(T), onIncomplete);
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            return null;
        }
    }

    /// <exception cref="JsonException">It is no such value.</exception>
    public static T Read<T>(JsonElement json, Action<Type, Exception>? onIncomplete) =>
        (T)(Read(json, typeof(T), onIncomplete) ?? throw new JsonException("The value is null."));

    /// <inheritdoc cref="JsonReading.Read"/>
    public static object? Read(
        JsonElement json, Type type, Action<Type, Exception>? onIncomplete) =>
        Reading.Read(JsonMarshal.GetRawUtf8Value(json), type, onIncomplete);

    /// <summary>Whether these bytes are read, and written again as they are.</summary>
    public static bool IsStable<T>(byte[] bytes) =>
        Read<T[]>([(byte)'[', .. bytes, (byte)']']) is [var value]
        && bytes.AsSpan().SequenceEqual(TryWrite(value));

    /// <summary>Strings are sorted by ordinal, on every node and after a restart.</summary>
    public static IComparer<T> ComparerOf<T>() => typeof(T) == typeof(string)
        ? (IComparer<T>)StringComparer.Ordinal
        : Comparer<T>.Default;

    private static void Check<T>(IComparer<T> comparer)
    {
        if (!comparer.Equals(ComparerOf<T>()))
        {
            throw new NotSupportedException(
                "A sorted collection of strings must use StringComparer.Ordinal, and any other "
                + "sorted collection must use the default comparer.");
        }
    }

    private sealed class DidText : JsonConverter<Did>
    {
        public override Did Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Did.TrySpell(reader.GetString() ?? "", out var did, out var reason)
                ? did
                : throw new JsonException(reason);

        public override void Write(
            Utf8JsonWriter writer, Did value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }

    /// <summary>Slots as <c>[[first, last], …]</c>.</summary>
    private sealed class Ranges : JsonConverter<IntervalSet>
    {
        public override bool HandleNull => true;

        public override IntervalSet Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            IntervalSet.Of(
                from range in JsonSerializer.Deserialize<long[][]>(ref reader, options) ?? []
                select range is [>= 1 and var first, <= Dot.SeqMax and var last] && first <= last
                    ? new SeqRange(first, last)
                    : throw new JsonException("The value is not a range of slots."));

        public override void Write(
            Utf8JsonWriter writer, IntervalSet value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Select(r => new[] { r.First, r.Last }), options);
    }

    private sealed class SortedCollections : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsGenericType
            && (typeToConvert.GetGenericTypeDefinition() == typeof(ImmutableSortedDictionary<,>)
                || typeToConvert.GetGenericTypeDefinition() == typeof(ImmutableSortedSet<>));

        public override JsonConverter CreateConverter(
            Type typeToConvert, JsonSerializerOptions options)
        {
            var parts = typeToConvert.GetGenericArguments();
            var converter = parts.Length == 2 ? typeof(Dictionary<,>) : typeof(Set<>);
            return (JsonConverter)Activator.CreateInstance(converter.MakeGenericType(parts))!;
        }
    }

    private sealed class Dictionary<TKey, TValue>
        : JsonConverter<ImmutableSortedDictionary<TKey, TValue>>
        where TKey : notnull
    {
        public override ImmutableSortedDictionary<TKey, TValue> Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<Pair[]>(ref reader, options)!
                .ToImmutableSortedDictionary(p => p.Key, p => p.Value, ComparerOf<TKey>());

        public override void Write(
            Utf8JsonWriter writer, ImmutableSortedDictionary<TKey, TValue> value,
            JsonSerializerOptions options)
        {
            Check(value.KeyComparer);
            JsonSerializer.Serialize(
                writer, value.Select(pair => new Pair(pair.Key, pair.Value)), options);
        }

        private sealed record Pair(TKey Key, TValue Value);
    }

    private sealed class Set<T> : JsonConverter<ImmutableSortedSet<T>>
    {
        public override ImmutableSortedSet<T> Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T[]>(ref reader, options)!
                .ToImmutableSortedSet(ComparerOf<T>());

        public override void Write(
            Utf8JsonWriter writer, ImmutableSortedSet<T> value, JsonSerializerOptions options)
        {
            Check(value.KeyComparer);
            JsonSerializer.Serialize(writer, value.AsEnumerable(), options);
        }
    }
}
