using Gossip.Tests.Nodes;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestCollectionOrderer("Gossip.Tests.WaitingTestsFirst", "Gossip.Tests")]

namespace Gossip.Tests;

/// <summary>
/// Starts the test classes that wait for timers before those that only compute. At first, the other
/// test projects keep the cores busy; at the end, this one must. Otherwise the order stays random.
/// </summary>
internal sealed class WaitingTestsFirst : ITestCollectionOrderer
{
    private static readonly string[] Computing =
        ["Gossip.Tests.Scenarios.", "Gossip.Tests.Protocol."];

    public IEnumerable<ITestCollection> OrderTestCollections(
        IEnumerable<ITestCollection> testCollections) =>
        new DefaultTestCollectionOrderer().OrderTestCollections(testCollections)
            .OrderBy(collection => RankOf(collection.DisplayName));

    /// <summary>The cluster's tests wait for two minutes in total, so they start first.</summary>
    private static int RankOf(string name) =>
        name.EndsWith(nameof(ClusterMembershipTests), StringComparison.Ordinal) ? 0
        : Computing.Any(prefix => name.Contains(prefix, StringComparison.Ordinal)) ? 2
        : 1;
}
