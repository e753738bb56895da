using System.Text.Json;

namespace Gossip.Tests;

/// <summary>Reads responses of the HTTP API.</summary>
internal static class ApiAnswer
{
    /// <summary>Returns the status, and the error code if there is one.</summary>
    public static async Task<(int Status, string Code)> ReadAsync(HttpResponseMessage response)
    {
        var text = await response.Content.ReadAsStringAsync();
        using var json = JsonDocument.Parse(text.Length > 0 ? text : "{}");
        return ((int)response.StatusCode,
            json.RootElement.TryGetProperty("error", out var code) ? code.GetString()! : "");
    }
}
