using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Hosting;

/// <summary>
/// Starts a listener after all other services and stops it before them, so that the order in which
/// it and the node are registered does not matter.
/// </summary>
/// <param name="services">The application's services.</param>
/// <param name="options">It is called once the node has read its configuration.</param>
internal sealed class MqttService(IServiceProvider services, Func<MqttOptions> options)
    : IHostedPart, IHealthCheck, IAsyncDisposable
{
    private const string NotRunning =
        "The MQTT listener is not running. It starts and stops with the host.";

    private static readonly TimeSpan LateStopMax = TimeSpan.FromSeconds(5);

    private volatile MqttListener? _listener;
    private volatile bool _isNodeStopping;

    public MqttListener Listener =>
        _listener ?? throw new GossipException(GossipErrorCodes.NotStarted, NotRunning);

    public async Task OpenAsync(CancellationToken stop)
    {
        var gossip = services.GetService<HostedGossip>() ?? throw new InvalidOperationException(
            "AddGossipMqtt needs a node. Also call AddGossip or AddGossipNode.");
        var node = await gossip.NodeAsync(stop).ConfigureAwait(false);
        var listener = await MqttListener.StartAsync(
            node, options(), services.GetService<ILoggerFactory>(),
            services.GetService<TimeProvider>(), hasOwnHealthCheck: true, stop)
            .ConfigureAwait(false);
        _listener = listener;

        // The node stops first if its actor system ends, or if the host is only disposed of.
        NodeShutdown.AddFlush(node, end =>
        {
            _isNodeStopping = true;
            return listener.DisposeAsync().AsTask().WaitAsync(end);
        });
    }

    /// <summary>
    /// If the host's time is up, the listener still gets a moment to save its sessions before the
    /// node stops.
    /// </summary>
    public async Task FinishAsync(CancellationToken late)
    {
        if (_listener?.Time is not { } time)
        {
            return;
        }

        var stopping = DisposeAsync().AsTask();
        try
        {
            await stopping.WaitAsync(late).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            await Clocks.WaitInShutdownAsync(stopping, LateStopMax, time).ConfigureAwait(false);
        }
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((_isNodeStopping ? null : _listener)?.Status().Problems switch
        {
            null => HealthCheckResult.Unhealthy(NotRunning),
            [] => HealthCheckResult.Healthy(),
            var problems => HealthCheckResult.Degraded(string.Join(' ', problems)),
        });

    public ValueTask DisposeAsync() =>
        Interlocked.Exchange(ref _listener, null)?.DisposeAsync() ?? default;
}
