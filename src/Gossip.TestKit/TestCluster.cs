using Gossip.Actors;
using Gossip.TestKit.Cluster;

namespace Gossip.TestKit;

/// <summary>
/// Real nodes in this process that are all connected with each other. They keep their data in
/// memory and use no ports, so tests can run in parallel.
/// </summary>
public sealed class TestCluster : IAsyncDisposable
{
    /// <summary>Each node has an actor system and a connection to every other node.</summary>
    internal const int NodesMax = 32;

    private readonly Deadline _deadline;

    internal TestCluster(TestNetwork network, MessageTypes? messages, TestClusterOptions? options)
    {
        Network = network;
        var (types, chosen) = (messages ?? new(), options ?? new());
        _deadline = new(Clock);
        Nodes = [.. Enumerable.Range(0, network.NodeCount).Select(NodeAt)];

        TestNode NodeAt(int index) => new(index, this, network, _deadline, types, chosen);
    }

    /// <summary>All nodes, including those that are stopped.</summary>
    public IReadOnlyList<TestNode> Nodes { get; }

    /// <summary>
    /// The longest that a method waits before it throws a <see cref="TimeoutException"/>. The
    /// default of 30 seconds allows for a busy build server.
    /// </summary>
    public TimeSpan Timeout
    {
        get => _deadline.Timeout;
        set => _deadline.Timeout = value;
    }

    /// <summary>The clock of all nodes, which a test can advance.</summary>
    public TestClock Clock { get; } = new();

    internal TestNetwork Network { get; }

    private TestNode[] Running => Nodes.Where(node => node.IsRunning).ToArray() is [_, ..] running
        ? running
        : throw new InvalidOperationException("All nodes of the cluster are stopped.");

    /// <summary>The node with an index, from 0.</summary>
    public TestNode this[int index] => Nodes[index];

    /// <summary>Starts the nodes, and waits until they are connected.</summary>
    /// <param name="nodes">The number of nodes, from 1 to 32.</param>
    /// <param name="messages">The message types of the application.</param>
    /// <param name="options">Topics, node options and logging.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="GossipException">The options of a node are invalid.</exception>
    public static async Task<TestCluster> StartAsync(
        int nodes,
        MessageTypes? messages = null,
        TestClusterOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, NodesMax);
        var cluster = new TestCluster(new(nodes), messages, options);
        try
        {
            foreach (var node in cluster.Nodes)
            {
                await node.StartAsync(null, cancellationToken).ConfigureAwait(false);
            }

            await cluster._deadline
                .PollAsync(() => Task.FromResult(cluster.MissingConnections()), cancellationToken)
                .ConfigureAwait(false);
            return cluster;
        }
        catch (Exception)
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Calls <see cref="TestNode.AttachAsync"/> on every node.</summary>
    /// <inheritdoc cref="TestNode.AttachAsync"/>
    public Task AttachAsync(
        string topic,
        string name,
        Func<TopicActor> create,
        TopicActorOptions? options = null,
        CancellationToken cancellationToken = default) => Task.WhenAll(
        Nodes.Select(node => node.AttachAsync(topic, name, create, options, cancellationToken)));

    /// <summary>Calls <see cref="TestNode.StartResponderAsync"/> on every node.</summary>
    /// <inheritdoc cref="TestNode.StartResponderAsync"/>
    public Task StartResponderAsync<TRequest, TReply>(
        string topic,
        Func<Message<TRequest>, CancellationToken, Task<TReply>> handler,
        ResponderOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull => Task.WhenAll(Nodes.Select(
        node => node.StartResponderAsync(topic, handler, options, cancellationToken)));

    /// <summary>Calls <see cref="TestNode.JoinGroupAsync"/> on every node.</summary>
    /// <inheritdoc cref="TestNode.JoinGroupAsync"/>
    public async Task JoinGroupAsync<T>(
        string topic,
        string group,
        Func<Message<T>, CancellationToken, Task> handler,
        ConsumerGroupOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        foreach (var node in Nodes)
        {
            await node.JoinGroupAsync(topic, group, handler, options, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Calls <see cref="TestNode.DeclareRecurringMessageAsync"/> on every node.</summary>
    /// <inheritdoc cref="TestNode.DeclareRecurringMessageAsync"/>
    public Task DeclareRecurringMessageAsync<T>(
        string name,
        string cron,
        string topic,
        Func<DateTimeOffset, T> create,
        RecurringMessageOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => Task.WhenAll(Nodes.Select(node =>
        node.DeclareRecurringMessageAsync(name, cron, topic, create, options, cancellationToken)));

    /// <summary>
    /// Breaks the connections between these nodes and all others until <see cref="Heal"/> is
    /// called. Another call divides the cluster further.
    /// </summary>
    /// <param name="side">The indexes of the nodes on one side of the partition.</param>
    /// <exception cref="ArgumentException">An index is unknown, or a side is empty.</exception>
    public void Partition(params int[] side) => Network.Partition(side);

    /// <summary>Ends all partitions. The nodes reconnect by themselves.</summary>
    public void Heal() => Network.Heal();

    /// <summary>Waits until a topic actor has handled a message on every running node.</summary>
    /// <inheritdoc cref="TestNode.WaitForActorAsync"/>
    public Task WaitForActorAsync(
        string name, PublishReceipt receipt, CancellationToken cancellationToken = default) =>
        Task.WhenAll(
            Running.Select(node => node.WaitForActorAsync(name, receipt, cancellationToken)));

    /// <summary>
    /// Waits until the running nodes have the same messages in each topic that they have joined,
    /// and their topic actors have handled them all, including those that the actors published.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It says which nodes and actors lag.</exception>
    public Task WaitForConvergenceAsync(CancellationToken cancellationToken = default) =>
        _deadline.PollAsync(
            () => Convergence.FindMissingAsync(Running, Network), cancellationToken);

    /// <summary>
    /// Waits until the running nodes have the same messages in a topic, and a consumer group has
    /// handled each of them or made it a dead letter.
    /// </summary>
    /// <param name="topic">The name of a topic, or a pattern.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It says the group's lag and its workers.</exception>
    public Task WaitForGroupAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        _deadline.PollAsync(
            () => Convergence.FindUnfinishedAsync(Running, Network, topic, group),
            cancellationToken);

    /// <summary>
    /// Waits until the running nodes have the same messages, the delayed and recurring messages
    /// that are due are published, and all consumer groups and topic actors have handled
    /// everything, including what they published themselves.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It names the work that is left.</exception>
    public Task WaitUntilIdleAsync(CancellationToken cancellationToken = default) =>
        _deadline.PollAsync(() => Convergence.FindWorkAsync(Running, Network), cancellationToken);

    /// <summary>Stops all nodes.</summary>
    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(Nodes.Select(node => node.EndAsync())).ConfigureAwait(false);

    private List<string> MissingConnections() =>
    [
        .. from node in Nodes
           let peers = node.Node.Peers().Count(peer => peer.IsConnected)
           where peers < Nodes.Count - 1
           select $"Node {node.Index} is connected to {peers} of {Nodes.Count - 1} peers.",
    ];
}
