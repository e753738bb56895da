using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>What a row does besides publishing its message, or instead of that.</summary>
internal sealed record RowInstructions
{
    public static readonly RowInstructions None = new();

    /// <summary>The key of a write to a latest-value topic.</summary>
    public string? LatestKey { get; init; }

    public bool DeletesKey { get; init; }

    /// <summary>Whether it replaces the delayed rows with its name, which is its delay key.
    /// </summary>
    public bool Replaces { get; init; }

    /// <summary>Whether it only replaces, and has no message.</summary>
    public bool Cancels { get; init; }
}

/// <summary>
/// The column <see cref="OutboxMessage.Headers"/>. Instructions share it with the headers, so that
/// applications need no migration.
/// </summary>
internal sealed record RowContent(
    IReadOnlyDictionary<string, string> Headers, RowInstructions Instructions)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>Whether the message has an id that no other message has, however old.</summary>
    public bool HasRandomId => IsRandomId(Headers.GetValueOrDefault("message-id"));

    /// <summary>Whether an id has the form that the outbox gives to a message without one.
    /// </summary>
    public static bool IsRandomId(string? id) => Guid.TryParseExact(id, "N", out _);

    /// <exception cref="JsonException">The text was changed in the table.</exception>
    public static RowContent Parse(string text)
    {
        if (!HasInstructions(text))
        {
            var all = JsonSerializer.Deserialize<Dictionary<string, string>>(text, Json);
            return new(Required(all), RowInstructions.None);
        }

        return JsonSerializer.Deserialize<JsonElement[]>(text, Json)
            is [var headers, var instructions]
            ? new(
                Required(headers.Deserialize<Dictionary<string, string>>(Json)),
                Required(instructions.Deserialize<RowInstructions>(Json)))
            : throw new JsonException("The array of headers and instructions has another length.");
    }

    /// <summary>A malformed row has none. It fails when it is published.</summary>
    public static RowInstructions InstructionsIn(string text)
    {
        try
        {
            return HasInstructions(text) ? Parse(text).Instructions : RowInstructions.None;
        }
        catch (JsonException)
        {
            return RowInstructions.None;
        }
    }

    public string ToJson() => Instructions == RowInstructions.None
        ? JsonSerializer.Serialize(Headers, Json)
        : JsonSerializer.Serialize<object[]>([Headers, Instructions], Json);

    public LatestWrite ToWrite(byte[] data)
    {
        var message = OutgoingMessage.Of(new SerializedMessage(data, Headers));
        return Instructions.LatestKey is not { } key ? LatestWrite.WithoutKey(message)
            : Instructions.DeletesKey ? LatestWrite.Delete(key, message)
            : LatestWrite.Put(key, message);
    }

    private static bool HasInstructions(string text) => text.StartsWith('[');

    private static T Required<T>(T? value) =>
        value ?? throw new JsonException("The headers or the instructions are null.");
}
