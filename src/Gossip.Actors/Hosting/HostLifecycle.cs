using System.Collections.Concurrent;
using Gossip.Actors.Packages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Tells registered handlers whether the application's services are running, and lets them finish
/// before the first service stops. A host calls every <c>StoppingAsync</c> before any
/// <c>StopAsync</c>, so the order of registration does not matter. Thread-safe.
/// </summary>
internal sealed class HostLifecycle(
    IHostApplicationLifetime? host = null, ILoggerFactory? logs = null) : IHostedLifecycleService
{
    private readonly ConcurrentQueue<Lazy<Task>> _drains = new();

    /// <summary>A program that starts the hosted services itself never reports its start.</summary>
    private volatile bool _isStartedByHost;
    private volatile bool _isDraining;
    private bool _hasWarnedOfSlowStart;

    public bool IsRunning => !IsStarting && !IsStopping;

    public bool IsStopping =>
        _isDraining || host is { ApplicationStopping.IsCancellationRequested: true };

    public bool AwaitsHandlers =>
        _drains.Any(drain => drain.IsValueCreated && !drain.Value.IsCompleted);

    private bool IsStarting =>
        _isStartedByHost && host is { ApplicationStarted.IsCancellationRequested: false };

    /// <summary>Without <c>AddGossipNode</c>, only the actor system waits for handlers.</summary>
    public static HostLifecycle Of(IServiceProvider services) =>
        services.GetService<HostLifecycle>()
        ?? new(
            services.GetService<IHostApplicationLifetime>(), services.GetService<ILoggerFactory>())
        {
            _isStartedByHost = true,
        };

    /// <summary>Keeps a node from being ready while its responders decline requests.</summary>
    /// <remarks>
    /// A hosted service may itself wait for readiness in its start, so that wait must end.
    /// </remarks>
    public void AddToReadiness(GossipNode node)
    {
        var firstCheck = new Lazy<long>(node.Time.GetTimestamp);
        var limit = node.Options.Times.CatchUpTimeout;
        node.Readiness.FindHostReason = () =>
            IsStopping ? "the application is stopping, so its responders take no requests"
            : IsStarting ? ExplainStart()
            : null;

        string? ExplainStart()
        {
            if (node.Time.GetElapsedTime(firstCheck.Value) <= limit)
            {
                return "the application is starting, so its responders take no requests yet";
            }

            if (!Interlocked.Exchange(ref _hasWarnedOfSlowStart, true))
            {
                logs?.CreateLogger(HostingLog.Category).ReadyBeforeResponders(limit.TotalSeconds);
            }

            return null;
        }
    }

    /// <summary>Runs a step when the application begins to stop, or now if it has begun.</summary>
    /// <param name="node">The node that runs the handlers.</param>
    /// <param name="drain">Ends the handlers, which may run for the given time.</param>
    public void AddDrain(GossipNode node, Func<TimeSpan, Task> drain)
    {
        // As much time again is for reporting what the handlers have done.
        var limit = node.HandlerStopTime;
        _drains.Enqueue(new(() => Clocks.WaitInShutdownAsync(drain(limit), 2 * limit, node.Time)));
        host?.ApplicationStopping.Register(BeginDrain);
        node.Flushes.Beginning += BeginDrain;
        AkkaDrainPhase.Add(node, "gossip-handlers", DrainAsync);
        if (IsStopping)
        {
            BeginDrain();
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _isStartedByHost = true;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppingAsync(CancellationToken cancellationToken) =>
        await DrainAsync().WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>It must not block, because a handler may be what stops the application.</summary>
    private void BeginDrain() => _ = DrainAsync();

    private Task DrainAsync()
    {
        _isDraining = true;
        return Task.WhenAll(_drains.Select(drain => drain.Value));
    }
}
