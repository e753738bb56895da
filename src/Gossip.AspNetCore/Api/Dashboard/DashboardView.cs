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
    /// <summary>The key of the only value that says nothing about the node or its topics.</summary>
    public const string Now = "now";

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _topics = new(StringComparer.Ordinal);

    /// <summary>Sets a value, and names its topic if it is about one topic only.</summary>
    public void Set<T>(string key, T value, string? topic = null)
    {
        _values[key] = JsonSerializer.Serialize(
            value, (JsonTypeInfo<T>)DashboardJson.Shared.GetTypeInfo(typeof(T))!);
        if (topic is not null)
        {
            _topics[key] = topic;
        }
    }

    /// <summary>Returns the part that a token may see which is limited to some topics.</summary>
    public DashboardView Of(Func<string, bool> allows)
    {
        var part = new DashboardView();
        foreach (var key in _topics.Where(t => allows(t.Value)).Select(t => t.Key).Prepend(Now))
        {
            part._values[key] = _values[key];
        }

        return part;
    }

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
