using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// Reads back what System.Text.Json has written, including the members that it leaves empty:
/// those without a public setter, and those of structs. Nothing is written with these settings.
/// Thread-safe.
/// </summary>
internal sealed class JsonReading
{
    private readonly JsonSerializerOptions _complete;

    /// <summary>It is slower, and does not say which member it has skipped.</summary>
    private readonly JsonSerializerOptions _tolerant;

    private readonly IReadOnlyList<JsonReading> _earlier;
    private readonly ConcurrentDictionary<Type, string?> _losses = new();

    /// <param name="standard">The settings, which must have a resolver.</param>
    /// <param name="earlier">Readings for JSON that was written with other settings.</param>
    public JsonReading(JsonSerializerOptions standard, IReadOnlyList<JsonReading>? earlier = null)
    {
        standard.MakeReadOnly();
        (Standard, _earlier) = (standard, earlier ?? []);
        _complete = WithReadOnlyMembers(isTolerant: false);
        _tolerant = WithReadOnlyMembers(isTolerant: true);
    }

    /// <summary>The settings that ignore read-only members.</summary>
    public JsonSerializerOptions Standard { get; }

    /// <summary>Reads a value with all of its members.</summary>
    /// <exception cref="JsonException">The JSON is no such value.</exception>
    public object? ReadWhole(ReadOnlySpan<byte> json, Type type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type, _complete);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            foreach (var earlier in _earlier.Where(reading => reading.LossesIn(type) is null))
            {
                if (TryRead(json, type, earlier._complete, out var value))
                {
                    return value;
                }
            }

            throw;
        }
    }

    /// <summary>
    /// Reads a value that a replay needs. A read-only member whose JSON does not fit keeps its
    /// initial value: release 0.2.0 ignored such members, so that JSON must stay readable.
    /// </summary>
    /// <param name="json">The JSON, as UTF-8.</param>
    /// <param name="type">The type of the value.</param>
    /// <param name="onIncomplete">Is told the type and the error in that case.</param>
    /// <exception cref="JsonException">The JSON is no such value.</exception>
    public object? Read(ReadOnlySpan<byte> json, Type type, Action<Type, Exception>? onIncomplete)
    {
        try
        {
            return ReadWhole(json, type);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var value = ReadWhatFits(json, type);
            onIncomplete?.Invoke(type, error);
            return value;
        }
    }

    /// <inheritdoc cref="JsonLosses.Find"/>
    public string? LossesIn(Type root) =>
        _losses.GetOrAdd(root, type => new JsonLosses(Standard, _complete).Find(type));

    private static bool TryRead(
        ReadOnlySpan<byte> json, Type type, JsonSerializerOptions options, out object? value)
    {
        try
        {
            value = JsonSerializer.Deserialize(json, type, options);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            value = null;
            return false;
        }
    }

    private JsonSerializerOptions WithReadOnlyMembers(bool isTolerant)
    {
        var options = new JsonSerializerOptions(Standard)
        {
            Converters = { new JsonStacks() },
            TypeInfoResolver = Standard.TypeInfoResolver!
                .WithAddedModifier(contract => AddReadOnlyMembers(contract, isTolerant)),
        };
        options.MakeReadOnly();
        return options;
    }

    private void AddReadOnlyMembers(JsonTypeInfo contract, bool isTolerant)
    {
        if (contract.Kind == JsonTypeInfoKind.Object && !JsonTypes.IsOfNet(contract.Type))
        {
            new JsonReadOnlyMembers(Standard.GetTypeInfo(contract.Type))
                .AddTo(contract, isTolerant);
        }
    }

    private object? ReadWhatFits(ReadOnlySpan<byte> json, Type type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type, _tolerant);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The type's own code may refuse the members that it now gets. A converter refuses
            // what was written without it, such as the {} that release 0.6.0 stored for an Instant.
            foreach (var options in _earlier.Select(one => one._tolerant).Prepend(Standard))
            {
                if (TryRead(json, type, options, out var value))
                {
                    return value;
                }
            }

            throw;
        }
    }
}
