using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// Starts the backplane with the host, or earlier if a hub needs it. It can still send after
/// <see cref="StopAsync"/>, because other hosted services may stop later.
/// </summary>
internal sealed class BackplaneService : IHostedService, IHostedPart, IDisposable
{
    /// <summary>The quota holds this time's worth of about 400 small messages a second.</summary>
    private static readonly TimeSpan Keep = TimeSpan.FromMinutes(1);

    private readonly Lazy<Task<Backplane>> _backplane;
    private readonly CancellationTokenSource _disposed = new();
    private readonly IHostApplicationLifetime? _host;
    private bool _closesClients;

    public BackplaneService(IServiceProvider services, IOptions<GossipBackplaneOptions> options)
    {
        _host = services.GetService<IHostApplicationLifetime>();
        var stop = _disposed.Token;
        _backplane = new(() =>
        {
            // The backplane outlives the request or the span that happens to start it.
            using var flow = ExecutionContext.SuppressFlow();
            return Task.Run(() => CreateAsync(services, options.Value, stop), stop);
        });
    }

    /// <summary>The running backplane, or null. Reading it does not start one.</summary>
    public Backplane? Current =>
        _backplane is { IsValueCreated: true, Value: { IsCompletedSuccessfully: true } started }
            ? started.Result
            : null;

    public bool IsHostStopping => _host is { ApplicationStopping.IsCancellationRequested: true };

    public Task<Backplane> GetAsync(CancellationToken stop) => _backplane.Value.WaitAsync(stop);

    /// <summary>Registers the callback for all hubs, at the first call.</summary>
    public void CloseClientsAtStop()
    {
        if (!Interlocked.Exchange(ref _closesClients, true))
        {
            _host?.ApplicationStopping.Register(() => Current?.Departure.CloseClients());
        }
    }

    public Task OpenAsync(CancellationToken stop) => GetAsync(stop);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) =>
        Current?.Departure.LeaveAsync(isLastChance: false, cancellationToken) ?? Task.CompletedTask;

    public Task FinishAsync(CancellationToken late) =>
        Current?.Departure.PrepareAsync(late) ?? Task.CompletedTask;

    public void Dispose() => _disposed.Cancel();

    private static async Task<Backplane> CreateAsync(
        IServiceProvider services, GossipBackplaneOptions options, CancellationToken stop)
    {
        var hostName = services.GetService<IHostEnvironment>()?.ApplicationName;
        var topic = options.ValidateAndGetTopic(hostName);

        // The publisher waits for the node, and makes it stop after the hosted services.
        var publisher = services.GetService<IGossipPublisher>()
            ?? throw new InvalidOperationException(
                "AddGossipBackplane needs a node. Also call AddGossip or AddGossipNode.");
        var limits = new TopicLimits(topic) { Keep = Keep, BytesMax = Backplane.TopicBytesMax };
        await publisher.DeclareLimitsAsync(limits, stop).ConfigureAwait(false);

        var node = services.GetRequiredService<GossipNode>();
        Backplane? backplane = null;
        NodeLaunch.SkipWhileUnused(node, topic, () => backplane?.TryForgoEarlierMessages() ?? true);
        await node.ResolveStartAsync(topic, StartAt.Now, stop).ConfigureAwait(false);
        var time = Clocks.Of(node, services.GetService<TimeProvider>());
        var logger = services.GetRequiredService<ILoggerFactory>()
            .CreateLogger(typeof(Backplane).Namespace!);
        backplane = new(new(node, topic, options.InstanceTimeout, time, logger));
        services.GetRequiredService<BackplaneDisposal>().Backplane = backplane;
        backplane.Start(stop);
        return backplane;
    }
}
