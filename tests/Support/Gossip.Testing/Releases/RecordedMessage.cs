using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.Tests.Releases;

/// <summary>The bytes of a sample, with everything by which another release finds them.</summary>
internal sealed record RecordedMessage
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>The name of the sample.</summary>
    public string? Name { get; init; }

    public string? Topic { get; init; }

    /// <summary>The key in a latest-value topic.</summary>
    public string? Key { get; init; }

    public OrderedDictionary<string, string> Headers { get; init; } = [];

    /// <summary>The data, if all of it is printable ASCII.</summary>
    public string? Text { get; init; }

    /// <summary>The data, if it has any other byte.</summary>
    public string? Hex { get; init; }

    public static RecordedMessage Of(ReadOnlySpan<byte> data) =>
        data.ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? new() { Hex = Convert.ToHexStringLower(data) }
            : new() { Text = Encoding.ASCII.GetString(data) };

    public static RecordedMessage Parse(string line) =>
        JsonSerializer.Deserialize<RecordedMessage>(line, Json)!;

    public byte[] GetData() =>
        Hex is null ? Encoding.ASCII.GetBytes(Text!) : Convert.FromHexString(Hex);

    public string ToLine() => JsonSerializer.Serialize(this, Json);
}
