using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>A thing of which a user can have many.</summary>
/// <param name="Name">Its name in <c>--only</c>.</param>
/// <param name="Count">The default of N. Ten times as many fit into a node's limits.</param>
/// <param name="RunAsync">Does what a user does with them, in measured steps.</param>
internal sealed record Dimension(string Name, int Count, Func<GrowthRun, Task> RunAsync)
{
    public static readonly Dimension[] All =
    [
        new("topics", 200, NodeDimensions.TopicsAsync),
        new("groups", 25, NodeDimensions.GroupsAsync),
        new("subscriptions", 300, NodeDimensions.SubscriptionsAsync),
        new("keys", 3000, NodeDimensions.KeysAsync),
        new("delayed", 2000, NodeDimensions.DelayedAsync),
        new("sites", 15, SiteDimension.SeparateAsync),
        new("sites-common", 15, SiteDimension.CommonAsync),
        new("mqtt-clients", 300, MqttDimensions.ClientsAsync),
        new("mqtt-subscriptions", 200, MqttDimensions.SubscriptionsAsync),
        new("retained", 1000, MqttDimensions.RetainedAsync),
    ];

    /// <summary>Returns the dimensions with these names, or all if there are none.</summary>
    public static Dimension[] Select(string[] names) =>
        names.Length == 0 ? All : Array.ConvertAll(names, Named);

    public static Dimension Named(string name) =>
        Array.Find(All, dimension => dimension.Name == name) ?? throw new BenchmarkException(
            $"There is no dimension named '{name}'. The dimensions are: "
            + $"{string.Join(", ", All.Select(dimension => dimension.Name))}.");
}
