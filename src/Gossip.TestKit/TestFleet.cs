using Gossip.Actors;

namespace Gossip.TestKit;

/// <summary>
/// A hub and its sites, as real nodes in this process. They have the presets and the access rules
/// of a real fleet, keep their data in memory and use no ports.
/// </summary>
public sealed class TestFleet : IAsyncDisposable
{
    private readonly TestCluster _nodes;

    private TestFleet(TestCluster nodes, string[] sites)
    {
        _nodes = nodes;
        Sites = sites.Zip(nodes.Nodes.Skip(1)).ToDictionary();
    }

    /// <summary>The node of the hub. Its index is 0, and the sites follow in their order.</summary>
    public TestNode Hub => _nodes[0];

    /// <summary>The node of each site, by the name of the site.</summary>
    public IReadOnlyDictionary<string, TestNode> Sites { get; }

    /// <inheritdoc cref="TestCluster.Timeout"/>
    public TimeSpan Timeout
    {
        get => _nodes.Timeout;
        set => _nodes.Timeout = value;
    }

    /// <inheritdoc cref="TestCluster.Clock"/>
    public TestClock Clock => _nodes.Clock;

    /// <summary>The node of a site.</summary>
    /// <exception cref="ArgumentException">The fleet has no such site.</exception>
    public TestNode this[string site] => Sites.GetValueOrDefault(site)
        ?? throw new ArgumentException(
            $"There is no site '{site}'. The sites are: {string.Join(", ", Sites.Keys)}.",
            nameof(site));

    /// <summary>Starts a hub, adds the sites, and waits until each of them can publish.</summary>
    /// <param name="sites">The names of 1 to 31 sites.</param>
    /// <param name="messages">The message types of the application.</param>
    /// <param name="options">Node options and logging.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ArgumentException">There are no sites, or too many.</exception>
    /// <exception cref="GossipException">A name, or the options of a node, are invalid.</exception>
    public static async Task<TestFleet> StartAsync(
        IEnumerable<string> sites,
        MessageTypes? messages = null,
        TestClusterOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(sites);
        string[] names = [.. sites];
        ArgumentOutOfRangeException.ThrowIfZero(names.Length, nameof(sites));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(
            names.Length, TestCluster.NodesMax, nameof(sites));
        var nodes = new TestCluster(new(names.Length + 1, names), messages, options);
        try
        {
            await StartNodesAsync(nodes, names, cancellationToken).ConfigureAwait(false);
            return new(nodes, names);
        }
        catch (Exception)
        {
            await nodes.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Takes a site offline. Its node keeps running, and can still publish.</summary>
    /// <param name="site">The name of the site.</param>
    /// <exception cref="ArgumentException">The fleet has no such site.</exception>
    public void Disconnect(string site) => _nodes.Network.Cut(Hub.Index, this[site].Index);

    /// <summary>Lets an offline site reach the hub again. It reconnects by itself.</summary>
    /// <inheritdoc cref="Disconnect"/>
    public void Reconnect(string site) => _nodes.Network.Heal(Hub.Index, this[site].Index);

    /// <summary>
    /// Waits until the hub and the running sites have the same messages in the topics that they
    /// share, and their topic actors have handled them all.
    /// </summary>
    /// <inheritdoc cref="TestCluster.WaitForConvergenceAsync"/>
    public Task WaitForConvergenceAsync(CancellationToken cancellationToken = default) =>
        _nodes.WaitForConvergenceAsync(cancellationToken);

    /// <inheritdoc cref="TestCluster.WaitForGroupAsync"/>
    public Task WaitForGroupAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        _nodes.WaitForGroupAsync(topic, group, cancellationToken);

    /// <inheritdoc cref="TestCluster.WaitUntilIdleAsync"/>
    public Task WaitUntilIdleAsync(CancellationToken cancellationToken = default) =>
        _nodes.WaitUntilIdleAsync(cancellationToken);

    /// <summary>Stops all nodes.</summary>
    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    /// <summary>The sites are added before they start, so that the hub never refuses them.
    /// </summary>
    private static async Task StartNodesAsync(
        TestCluster nodes, string[] names, CancellationToken stop)
    {
        var (hub, sites) = (nodes[0], nodes.Nodes.Skip(1).ToList());
        await hub.StartAsync(null, stop).ConfigureAwait(false);
        var added = names.Zip(sites, (name, site) => new FleetSite(name, [$"{site.Did}"]));
        await hub.Node.Fleet.AddAsync(added, stop).ConfigureAwait(false);
        foreach (var site in sites)
        {
            await site.StartAsync(null, stop).ConfigureAwait(false);
        }

        await nodes.WaitForConvergenceAsync(stop).ConfigureAwait(false);
    }
}
