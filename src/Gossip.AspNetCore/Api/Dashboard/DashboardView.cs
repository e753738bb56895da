using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// What the dashboard shows at one moment: JSON values by key, as <c>topics/news</c>. A browser is
/// sent only what differs from the view that it had.
/// </summary>
internal sealed class DashboardView
{
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    public void Set<T>(string key, T value) => _values[key] = JsonSerializer.Serialize(
        value, (JsonTypeInfo<T>)DashboardJson.Shared.GetTypeInfo(typeof(T))!);

    /// <summary>
    /// Returns a JSON object with every value that is new or different since an older view, and
    /// null for every key that is gone.
    /// </summary>
    public string ChangesSince(DashboardView? older)
    {
        var changes = new StringBuilder("{");
        foreach (var (key, value) in _values)
        {
            if (older?._values.GetValueOrDefault(key) != value)
            {
                Append(key, value);
            }
        }

        foreach (var key in older?._values.Keys.Where(key => !_values.ContainsKey(key)) ?? [])
        {
            Append(key, "null");
        }

        return changes.Append('}').ToString();

        void Append(string key, string value) => changes
            .Append(changes.Length > 1 ? "," : "")
            .Append('"').Append(JsonEncodedText.Encode(key)).Append("\":").Append(value);
    }
}
