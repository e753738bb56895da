using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Client;

/// <summary>
/// What a node shows about itself, kept up to date with the changes that it streams to its
/// dashboard; and how fast its topics grow.
/// </summary>
internal sealed class NodeMonitor
{
    private readonly SortedDictionary<string, JsonNode> _values = new(StringComparer.Ordinal);
    private Dictionary<string, long> _entriesBefore = [];
    private MomentShape? _before;

    public MomentShape? Now => One<MomentShape>("now");

    public SelfShape? Node => One<SelfShape>("node");

    public IEnumerable<PeerShape> Peers => All<PeerShape>("peers/");

    public IEnumerable<CarriedTopicShape> Topics => All<CarriedTopicShape>("topics/");

    public NamesShape Names =>
        new([.. All<TopicNameShape>("topic-names/")], [.. All<NodeNameShape>("node-names/")]);

    /// <summary>Applies an object of changed values by key; null for those that are gone.</summary>
    public void Apply(JsonObject changes)
    {
        (_before, _entriesBefore) = (Now, Topics.ToDictionary(t => t.Name, t => t.Delivered));
        foreach (var (key, value) in changes)
        {
            if (value is null)
            {
                _values.Remove(key);
            }
            else
            {
                _values[key] = value;
            }
        }
    }

    /// <summary>Entries that were delivered in a topic each second, since the last changes.
    /// </summary>
    public double RateOf(CarriedTopicShape topic) =>
        _before is { } before && Now is { } now && now.Uptime > before.Uptime
        && _entriesBefore.TryGetValue(topic.Name, out var entries)
            ? (topic.Delivered - entries) * 1000.0 / (now.Uptime - before.Uptime)
            : 0;

    private T? One<T>(string key)
        where T : class => _values.TryGetValue(key, out var value) ? Read<T>(value) : null;

    private IEnumerable<T> All<T>(string prefix) => _values
        .Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal))
        .Select(pair => Read<T>(pair.Value));

    private static T Read<T>(JsonNode value) =>
        (T)value.Deserialize(DashboardJson.Shared.GetTypeInfo(typeof(T))!)!;
}
