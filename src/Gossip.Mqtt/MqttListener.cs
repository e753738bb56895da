using System.IO.Pipelines;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Administration;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Mqtt;

/// <summary>
/// Serves MQTT 3.1, 3.1.1 and 5 clients from a node. A client can continue its session at any node
/// that runs a listener. Dispose of it before the node. Thread-safe.
/// </summary>
public sealed class MqttListener : IMqttClientAdministration, IAsyncDisposable
{
    private readonly ListenerParts _parts;
    private readonly IEndpoints _endpoints;
    private readonly MqttMeter _meter;
    private readonly ListenerProblems _problems;
    private readonly IProblemRegistration _problemSource;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stoppingQueues = new();
    private readonly CancellationToken _stopToken;
    private readonly Task _running;
    private readonly Lazy<Task> _stopped;

    private MqttListener(ListenerParts parts, bool hasOwnHealthCheck)
    {
        var (node, options, time, reports) = parts.Context;
        _parts = parts;
        _stopToken = _stopping.Token;
        _endpoints = options.CreateEndpoints?.Invoke(ServeAsync) ?? new KestrelEndpoints(
            options, time, new PendingConnections(options, time, reports),
            address => AddressAccess.Of(address, options).NeedsCertificate, ServeAsync);
        parts.Clients.StopAccepting = _endpoints.StopAccepting;
        _problems = parts.CreateProblems();
        _problemSource = node.AddProblemSource(_problems.FindAll, hasOwnHealthCheck);
        _running = parts.RunJobsAsync(_stoppingQueues.Token, _stopToken);
        _stopped = new(StopAsync);
        _meter = new(node, parts.Topic.Values.Topic, Status);
        MqttHooks.Of(node).AddListener(this);
    }

    /// <summary>The bound addresses, in the order of <see cref="MqttOptions.Listen"/>.</summary>
    public IReadOnlyList<Uri> Addresses { get; private set; } = [];

    /// <inheritdoc/>
    public string Topic => _parts.Topic.Values.Topic;

    /// <inheritdoc/>
    public string ClientsTopic => _parts.ClientsTopic;

    internal ListenerParts Parts => _parts;

    internal TimeProvider Time => _parts.Context.Time;

    private ClientList Clients => _stopped.IsValueCreated
        ? throw new GossipException(GossipErrorCodes.Stopped, "The MQTT listener has stopped.")
        : _parts.CreateClientList();

    /// <summary>
    /// Starts a listener. It first catches up with the node's peers, or waits for one for
    /// <see cref="MqttOptions.StartTimeout"/>.
    /// </summary>
    /// <param name="node">The node that stores the messages and sessions.</param>
    /// <param name="options">By default, anybody on this machine can use port 1883.</param>
    /// <param name="logs">Receives the log, in the category <c>Gossip.Mqtt</c>.</param>
    /// <param name="time">The listener's clock. The default is the node's.</param>
    /// <param name="cancellationToken">Cancels the start, not the listener.</param>
    /// <exception cref="ArgumentException">The name of a topic is invalid.</exception>
    /// <exception cref="GossipException">
    /// options-invalid, also if strangers can replicate a topic; address-unusable, store-….
    /// </exception>
    public static Task<MqttListener> StartAsync(
        GossipNode node, MqttOptions? options = null, ILoggerFactory? logs = null,
        TimeProvider? time = null, CancellationToken cancellationToken = default) =>
        StartAsync(node, options, logs, time, hasOwnHealthCheck: false, cancellationToken);

    /// <summary>Starts a listener for a host, which may have a health check for it.</summary>
    internal static async Task<MqttListener> StartAsync(
        GossipNode node, MqttOptions? options, ILoggerFactory? logs, TimeProvider? time,
        bool hasOwnHealthCheck, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);
        options ??= new();
        time = Clocks.Of(node, time);
        ThrowIfUnsafe(node, options);
        NodeStore.Require(node, "The MQTT listener");
        var logger = (logs ?? NullLoggerFactory.Instance).CreateLogger(MqttLog.Category);
        NodeLimits.WarnOfDefeated(options, NodeStore.PayloadLimit(node), logger);
        options = NodeLimits.Apply(options, NodeStore.PayloadLimit(node));
        var reports = new ListenerReports(logger, time)
        {
            LogsConnections = options.LogConnections,
        };
        var context = new ListenerContext(node, options, time, reports);
        var jobs = new PackageJobs(node, hasOwnHealthCheck)
        {
            Time = time,
            DescribeFailure = (job, error) =>
                ListenerProblems.DescribeFailure(job.Work, error) with { Topic = job.Topic },
        };
        MqttListener? listener = null;
        try
        {
            var parts = await ListenerParts.OpenAsync(context, jobs, cancellationToken)
                .ConfigureAwait(false);
            listener = new(parts, hasOwnHealthCheck);
            var bound =
                await listener._endpoints.StartAsync(cancellationToken).ConfigureAwait(false);
            listener.Addresses = [.. bound.Select(address => new Uri(address))];
            Array.ForEach(bound, logger.Listening);
            return listener;
        }
        catch (Exception)
        {
            if (listener is not null)
            {
                await listener.DisposeAsync().ConfigureAwait(false);
            }

            jobs.Dispose();
            throw;
        }
    }

    /// <summary>Returns the present state, which the metrics also show.</summary>
    public MqttStatus Status()
    {
        var reports = _parts.Context.Reports;
        var problems = _parts.Jobs.FindFailures().DistinctBy(problem => problem.Subject)
            .Concat(_problems.FindAll());
        if (_running.IsCompleted && !_stopped.IsValueCreated)
        {
            problems = problems.Append(ListenerProblems.NodeStopped);
        }

        return new()
        {
            Addresses = [.. Addresses.Select(address => address.OriginalString)],
            Topic = _parts.Topic.Values.Topic,
            Connections = _parts.Clients.Count,
            Sessions = _parts.Directory.Resumable.Count(),
            Subscriptions = _parts.Live.Subscriptions,
            SharedSubscriptions = _parts.Shared.Count,
            CatchingUp = _parts.CatchUp.Count,
            MessagesReceived = reports.Received.Value,
            MessagesSent = reports.Sent.Value,
            BytesReceived = reports.Input.Bytes,
            BytesSent = reports.Output.Bytes,
            AnswersWithoutCopy = reports.WithoutCopy.Value,
            QueueOverflows = reports.Overflows.Value,
            SessionsOvertaken = reports.Overtaken.Value,
            OfflineQueuesFilled = reports.FullQueues.Value,
            SharedMessagesDropped = reports.SharedDropped.Value,
            WillsPublished = reports.Wills.Value,
            IncompleteHandovers = reports.IncompleteHandovers.Value,
            Refusals = reports.Refusals.ToDictionary(),
            Problems = [.. problems.Select(problem => $"{problem}")],
        };
    }

    /// <inheritdoc/>
    public MqttClientPage ListClients(MqttClientQuery? query = null) =>
        Clients.List(query ?? new());

    /// <inheritdoc/>
    public MqttClientInfo GetClient(string id, string? user = null) => Clients.Describe(id, user);

    /// <inheritdoc/>
    public async Task<MqttClientResult> DisconnectClientAsync(
        string id, string? user = null, CancellationToken cancellationToken = default) =>
        await _parts.CreateActions(Clients).DisconnectAsync(id, user, cancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<MqttClientResult> DeleteSessionAsync(
        string id, string? user = null, CancellationToken cancellationToken = default) =>
        await _parts.CreateActions(Clients).DeleteSessionAsync(id, user, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Disconnects all clients, saves their sessions and publishes their wills.</summary>
    public ValueTask DisposeAsync() => new(_stopped.Value);

    /// <summary>Looks at the files for access ahead of their job.</summary>
    internal void ReloadFiles() => _parts.Access.Reload();

    /// <summary>Serves a connection without a socket, for tests and fuzzing.</summary>
    internal Task ServeAsync(IDuplexPipe transport) =>
        ServeAsync(new ClientLink(transport.Input, transport.Output));

    private static void ThrowIfUnsafe(GossipNode node, MqttOptions options)
    {
        var problems = options.Validate().ToList();
        if (new[] { options.Topic, options.ClientsTopic }.FirstOrDefault(node.IsOpenToStrangers)
            is { } open)
        {
            problems.Add(
                $"Any node that can reach this one could read and write the topic '{open}', "
                + "whatever the rights of MQTT clients are. Give all nodes a member secret and "
                + "remove members-only = off, or use topics with an owner.");
        }

        if (problems.Count > 0)
        {
            throw new GossipException(
                GossipErrorCodes.OptionsInvalid,
                $"The MQTT listener cannot start. {string.Join(' ', problems)}");
        }
    }

    private async Task ServeAsync(ClientLink link)
    {
        using var connection = _parts.CreateConnection(link);
        await connection.RunAsync(_stopToken).ConfigureAwait(false);
    }

    private async Task StopAsync()
    {
        MqttHooks.Of(_parts.Context.Node).RemoveListener(this);
        _meter.Dispose();

        // The queues are saved first, because the node may not wait for slow connections to end.
        await _stoppingQueues.CancelAsync().ConfigureAwait(false);
        await _parts.ToClients.StopAsync().ConfigureAwait(false);
        await _parts.Clients.CloseAllAsync().ConfigureAwait(false);
        await _parts.WithdrawAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _endpoints.DisposeAsync().ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_running, _parts.Shared.WaitForEndingsAsync())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A start of the responder that had failed at first may have succeeded meanwhile.
        await _parts.ToClients.StopAsync().ConfigureAwait(false);
        _stopping.Dispose();
        _stoppingQueues.Dispose();

        // A session that could not be saved during the stop must still be logged.
        _problemSource.Refresh();
        _problemSource.Dispose();
        _parts.Jobs.Dispose();
    }
}
