using Gossip.Actors;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.TestKit;

/// <summary>Settings of a <see cref="TestCluster"/>.</summary>
public sealed record TestClusterOptions
{
    /// <summary>Topics that every node joins at its start, and so replicates.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Changes the options of a node, given its index, at each of its starts.</summary>
    public Func<int, GossipOptions, GossipOptions> ConfigureNode { get; init; } =
        (_, options) => options;

    /// <summary>Receives the logs of all nodes. By default they are discarded.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;
}
