using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>JSON serialization of events; fields that are null are left out.</summary>
[JsonSerializable(typeof(EventShape))]
internal sealed partial class EventJson : JsonSerializerContext
{
    public static readonly EventJson Shared = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
