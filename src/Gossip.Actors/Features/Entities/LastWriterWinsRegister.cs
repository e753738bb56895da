using System.Text.Json.Serialization;

namespace Gossip.Actors.Entities;

/// <summary>
/// A value for the state of an entity, with who wrote it and when. The last write in the order
/// stays: one that knew the other, else the later one, else that of the greater author. A field
/// that is simply assigned follows the same rule.
/// </summary>
public sealed record LastWriterWinsRegister<T>(
    [property: JsonPropertyName("value")] T Value,
    [property: JsonPropertyName("author")] Did? Author = null,
    [property: JsonPropertyName("time")] DateTimeOffset? Time = null)
{
    /// <summary>Writes a value, in the name of the event that is applied.</summary>
    public LastWriterWinsRegister<T> Set(T value, EventContext context) =>
        new(value, context.RecordedAuthor, context.Time);
}
