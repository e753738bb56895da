using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Fleets;

/// <summary>Opens the latest values of sites, and compares them with texts.</summary>
internal static class SiteValuesChecks
{
    public const string Readings = "readings";

    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    public static Task<ILatestValues<string>> OpenOwnAsync(
        GossipNode site, string set = Readings) =>
        site.OpenLatestAsync<string>(FleetTopics.OwnValues(set)).WaitAsync(Deadline);

    public static Task ExpectAsync(ILatestValues<string> values, params string[] expected) =>
        UntilAsync(
            async () => (await values.ListAsync()).Select(value => $"{value.Key}={value.Value}"),
            expected);

    public static Task ExpectAsync(ISiteValues<string> values, params string[] expected) =>
        UntilAsync(
            async () => (await values.ListAsync())
                .Select(value => $"{value.Site} {value.Current.Key}={value.Current.Value}"),
            expected);

    public static async Task<string> NextAsync(IAsyncEnumerator<SiteChange<string>> watch)
    {
        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Deadline));
        var (site, change) = watch.Current;
        return $"{site} {change.Key}={change.Current?.Value}";
    }

    /// <summary>Returns the labels of the topics whose policy names a key.</summary>
    public static async Task<string[]> TopicsOfAsync(GossipNode hub, Did key) =>
    [
        .. (await hub.TopicsAsync())
            .Where(topic => topic.Policy?.Members.Any(member => member.Did == key) == true)
            .Select(topic => topic.Name.Label)
            .OrderBy(label => label.TrimStart('_'), StringComparer.Ordinal),
    ];

    private static Task UntilAsync(Func<Task<IEnumerable<string>>> read, string[] expected)
    {
        string[] found = [];
        return Cluster.UntilAsync(
            async () => (found = [.. await read()]).SequenceEqual(expected),
            () => $"the values are [{string.Join(", ", found)}]");
    }
}
