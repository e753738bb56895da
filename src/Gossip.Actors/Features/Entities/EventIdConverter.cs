using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities;

/// <summary>Writes an event id as text.</summary>
internal sealed class EventIdConverter : JsonConverter<EventId>
{
    public override EventId Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return EventId.Parse(reader.GetString() ?? "");
        }
        catch (FormatException e)
        {
            throw new JsonException(e.Message, e);
        }
    }

    public override void Write(
        Utf8JsonWriter writer, EventId value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
