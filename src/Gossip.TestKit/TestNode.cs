using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Hosting;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.TestKit.Cluster;

namespace Gossip.TestKit;

/// <summary>
/// One node of a <see cref="TestCluster"/> or a <see cref="TestFleet"/>. It keeps its identity, its
/// messages, its subscriptions and the state of its topic actors when it is stopped and started
/// again.
/// </summary>
public sealed class TestNode : IGossipPublisher, IGossipSubscriber, IGossipRequester
{
    private readonly TestCluster _cluster;
    private readonly TestNetwork _network;
    private readonly TestClusterOptions _options;
    private readonly Deadline _deadline;
    private readonly P256Signer _signer = P256Signer.Generate();
    private readonly Dictionary<string, Attachment> _actors = [];
    private readonly Dictionary<(string Topic, string Group), Worker> _workers = [];
    private readonly List<Func<GossipNode, CancellationToken, Task>> _responders = [];
    private readonly Dictionary<(string Topic, string Name), Recurrence> _recurrences = [];
    private MessageTypes _messages;
    private volatile GossipNode? _node;

    internal TestNode(
        int index, TestCluster cluster, TestNetwork network, Deadline deadline,
        MessageTypes messages, TestClusterOptions options)
    {
        (Index, _cluster, _network, _messages, _options, _deadline) =
            (index, cluster, network, messages, options, deadline);
        network.Keys.Add(_signer.Self);
    }

    private delegate Task Worker(GossipNode node, bool isAlone, CancellationToken stop);

    /// <summary>The index of this node in its cluster, from 0.</summary>
    public int Index { get; }

    /// <summary>Whether the node is running.</summary>
    public bool IsRunning => _node is not null;

    /// <summary>The running node. Each start creates a new object.</summary>
    /// <exception cref="InvalidOperationException">The node is stopped.</exception>
    public GossipNode Node => _node ?? throw new InvalidOperationException(
        $"Node {Label} is stopped. Call StartAsync first.");

    internal MemoryStore Store { get; } = new();

    internal Did Did => _signer.Self;

    internal string Label => _network.LabelOf(Index);

    /// <inheritdoc/>
    public Task<PublishReceipt> PublishAsync<T>(
        string topic,
        T message,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull =>
        ((IGossipPublisher)Node).PublishAsync(topic, message, options, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
        string topic,
        IEnumerable<T> messages,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => Node.PublishManyAsync(topic, messages, options, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<PublishReceipt>> PublishBatchAsync(
        string topic,
        IEnumerable<OutgoingMessage> messages,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        Node.PublishBatchAsync(topic, messages, options, cancellationToken);

    /// <inheritdoc/>
    public Task<bool> CancelDelayedAsync(
        string topic, string messageId, CancellationToken cancellationToken = default) =>
        Node.CancelDelayedAsync(topic, messageId, cancellationToken);

    /// <inheritdoc/>
    public Task DeclareLimitsAsync(
        TopicLimits limits, CancellationToken cancellationToken = default) =>
        Node.DeclareLimitsAsync(limits, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        string topic,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => Node.SubscribeAsync<T>(topic, options, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>
    /// Without options, and while a running node has a responder, the call waits for as long as
    /// the cluster's timeout, so that a busy machine does not fail the test.
    /// </remarks>
    public Task<TReply> RequestAsync<TRequest, TReply>(
        string topic,
        TRequest request,
        GossipRequestOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull =>
        Node.RequestAsync<TRequest, TReply>(
            topic, request, options ?? ChooseRequestOptions(), cancellationToken);

    /// <summary>Answers the requests of a topic, now and after every start.</summary>
    /// <param name="topic">The name of a topic, or a pattern.</param>
    /// <param name="handler">Returns the reply to a request.</param>
    /// <param name="options">Concurrency, and the subjects to answer.</param>
    /// <param name="cancellationToken">Cancels the start, not the responder.</param>
    public async Task StartResponderAsync<TRequest, TReply>(
        string topic,
        Func<Message<TRequest>, CancellationToken, Task<TReply>> handler,
        ResponderOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull
    {
        if (_node is { } running)
        {
            await StartOnAsync(running, cancellationToken).ConfigureAwait(false);
        }

        _responders.Add(StartOnAsync);

        Task StartOnAsync(GossipNode node, CancellationToken stop) =>
            node.StartResponderAsync(topic, handler, options, stop);
    }

    /// <summary>
    /// Runs a topic actor now and after every start. On a stopped node, it replaces the actor with
    /// the same name, as the deployment of a new version does.
    /// </summary>
    /// <param name="topic">The topic whose messages the actor receives.</param>
    /// <param name="name">The name of the actor, which must be unique on a test node.</param>
    /// <param name="create">Creates an instance of the actor at each of its starts.</param>
    /// <param name="options">What happens when the actor fails.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="InvalidOperationException">An actor with this name is running.</exception>
    public async Task AttachAsync(
        string topic,
        string name,
        Func<TopicActor> create,
        TopicActorOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        var actor = new Attachment(topic, name, create, options ?? new());
        if (_node is { } node)
        {
            if (_actors.ContainsKey(name))
            {
                throw new InvalidOperationException(
                    $"Node {Label} already runs an actor named '{name}'. To replace the actor, "
                    + "stop the node first.");
            }

            await actor.StartAsync(node, cancellationToken).ConfigureAwait(false);
        }

        _actors[name] = actor;
    }

    /// <summary>
    /// Runs a worker of a consumer group now and after every start. On a stopped node, it replaces
    /// the worker of the same group. The first worker of a group begins without a delay.
    /// </summary>
    /// <typeparam name="T">See <see cref="IMessageHandler{T}"/>.</typeparam>
    /// <param name="topic">The name of a topic, or a pattern.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="handler">See <see cref="IMessageHandler{T}.HandleAsync"/>.</param>
    /// <param name="options">Concurrency, retries and the division of the work.</param>
    /// <param name="cancellationToken">Cancels the start, not the worker.</param>
    /// <exception cref="GossipException">group-joined: the node runs such a worker.</exception>
    public async Task JoinGroupAsync<T>(
        string topic,
        string group,
        Func<Message<T>, CancellationToken, Task> handler,
        ConsumerGroupOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        var chosen = options ?? new();
        if (_node is { } running)
        {
            await StartWorkerAsync(running, IsAloneIn(topic, group), cancellationToken)
                .ConfigureAwait(false);
        }

        _workers[(topic, group)] = StartWorkerAsync;

        Task StartWorkerAsync(GossipNode node, bool isAlone, CancellationToken stop) =>
            node.Groups.JoinAsync(
                topic, group, handler,
                isAlone ? chosen with { JoinTimeout = TimeSpan.Zero } : chosen, stop);
    }

    /// <summary>
    /// Declares a recurring message now and after every start. On a stopped node, it replaces the
    /// one with the same name and topic.
    /// </summary>
    /// <inheritdoc cref="GossipNode.DeclareRecurringMessageAsync{T}"/>
    public async Task DeclareRecurringMessageAsync<T>(
        string name,
        string cron,
        string topic,
        Func<DateTimeOffset, T> create,
        RecurringMessageOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        var declared = Recurrence.Create(name, cron, topic, create, options);
        if (_node is { } running)
        {
            await RecurringMessageHosting.StartAsync(running, declared, cancellationToken)
                .ConfigureAwait(false);
        }

        _recurrences[(topic, name)] = declared;
    }

    /// <summary>
    /// Waits until a consumer group has finished the messages that this node holds. Unlike
    /// <see cref="TestCluster.WaitForGroupAsync"/>, it also completes in a partition.
    /// </summary>
    /// <param name="topic">The name of a topic, or a pattern.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It says the group's lag and its workers.</exception>
    public Task WaitForGroupAsync(
        string topic, string group, CancellationToken cancellationToken = default) =>
        _deadline.PollAsync(
            () => Convergence.FindUnfinishedAsync(this, topic, group), cancellationToken);

    /// <summary>Returns a reference to a topic actor, valid until the node stops.</summary>
    /// <param name="name">The name of the actor.</param>
    /// <exception cref="ArgumentException">The node has no actor with this name.</exception>
    public IActorRef GetActor(string name)
    {
        _ = Node;
        return _actors.GetValueOrDefault(name)?.Reference ?? throw new ArgumentException(
            $"Node {Label} has no actor named '{name}'. Call AttachAsync first.", nameof(name));
    }

    /// <summary>Sends a request to a topic actor, and returns its reply.</summary>
    /// <param name="name">The name of the actor.</param>
    /// <param name="request">The request.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">The actor did not reply.</exception>
    public Task<TReply> AskAsync<TReply>(
        string name, object request, CancellationToken cancellationToken = default) =>
        _deadline.WaitAsync(
            limit => GetActor(name).Ask<TReply>(request, Timeout.InfiniteTimeSpan, limit),
            () => Task.FromResult(
                $"There was no reply to {request.GetType().Name}. {Describe(name)}"),
            cancellationToken);

    /// <summary>Waits until a topic actor on this node has handled a message.</summary>
    /// <param name="name">The name of the actor.</param>
    /// <param name="receipt">The receipt of the message, from any node.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It says whether the node or the actor lags.</exception>
    /// <exception cref="GossipException">The actor is unknown, or it is parked.</exception>
    public Task WaitForActorAsync(
        string name, PublishReceipt receipt, CancellationToken cancellationToken = default) =>
        _deadline.WaitAsync(
            limit => Node.WaitForActorAsync(name, receipt, limit),
            async () => await Convergence.HasAsync(this, receipt).ConfigureAwait(false)
                ? $"The message {receipt.Id} has arrived, but is not handled. {Describe(name)}"
                : $"Node {Label} has not received the message {receipt.Id} of topic "
                    + $"'{receipt.Topic}'.{_network.DescribePartition(Index)}",
            cancellationToken);

    /// <summary>Shuts the node down cleanly. It does nothing if the node is stopped.</summary>
    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _node, null) is { } node)
        {
            await node.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Starts a stopped node, and all that it ran before.</summary>
    /// <param name="messages">The message types of a new version; null keeps them.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="InvalidOperationException">The node is running.</exception>
    public async Task StartAsync(
        MessageTypes? messages = null, CancellationToken cancellationToken = default)
    {
        if (IsRunning)
        {
            throw new InvalidOperationException($"Node {Label} is running. Call StopAsync first.");
        }

        var options = _options.ConfigureNode(Index, _network.OptionsOf(Index, _options));
        var dependencies = new GossipDependencies
        {
            Store = Store,
            Signer = _signer,
            Transport = _network.TransportOf(Index, _signer.Self, options, _cluster.Clock),
            Messages = _messages = messages ?? _messages,
            Akka = RetainedPersistence.Config,
        };
        var node = _node = await GossipNode.StartAsync(
            options, dependencies, _options.LoggerFactory, _cluster.Clock, cancellationToken)
            .ConfigureAwait(false);
        foreach (var actor in _actors.Values)
        {
            await actor.StartAsync(node, cancellationToken).ConfigureAwait(false);
        }

        foreach (var ((topic, group), start) in _workers)
        {
            await start(node, IsAloneIn(topic, group), cancellationToken).ConfigureAwait(false);
        }

        foreach (var declared in _recurrences.Values)
        {
            await RecurringMessageHosting.StartAsync(node, declared, cancellationToken)
                .ConfigureAwait(false);
        }

        foreach (var start in _responders)
        {
            await start(node, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the joined topics that a name or a pattern means on this node.</summary>
    internal TopicName[] FindTopics(string topic)
    {
        if (_node is not { } node)
        {
            return [];
        }

        var joined = node.JoinedTopics.Select(each => each.Name);
        return node.PatternOf(topic) is { } pattern ? [.. joined.Where(pattern.Matches)]
            : FleetTopics.LabelOf(topic) is { } label ? node.HubTopics.FindAll(label.Value)
            : [.. joined.Intersect([TopicText.Parse(topic).Name])];
    }

    internal bool KnowsGroup(string topic, string group) => _node is { } node
        && (_workers.ContainsKey((topic, group))
            || FindTopics(topic).Any(name => node.Groups.Find(name.Value, group) is not null));

    internal async Task EndAsync()
    {
        await StopAsync().ConfigureAwait(false);
        _signer.Dispose();
    }

    private GossipRequestOptions? ChooseRequestOptions()
    {
        var wait = new[] { _deadline.Timeout, GossipRequestOptions.TimeoutMax }.Min();
        return _cluster.Nodes.Any(node => node.IsRunning && node._responders.Count > 0)
            ? new() { Timeout = wait, ResponderWait = wait }
            : null;
    }

    /// <summary>Whether no other running node has anything to tell a new worker.</summary>
    private bool IsAloneIn(string topic, string group) => _network.IsFleet
        || !_cluster.Nodes.Any(other => other != this && other.KnowsGroup(topic, group));

    private string Describe(string name) =>
        _node?.Actors().FirstOrDefault(actor => actor.Name == name) is { } status
            ? Convergence.Describe(this, status)
            : $"The actor '{name}' on node {Label} has stopped.";

    private sealed class Attachment(
        string topic, string name, Func<TopicActor> create, TopicActorOptions options)
    {
        public IActorRef? Reference { get; private set; }

        public async Task StartAsync(GossipNode node, CancellationToken stop) => Reference =
            await node.AttachAsync(topic, name, create, options, stop).ConfigureAwait(false);
    }
}
