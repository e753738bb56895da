using System.Collections.Concurrent;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Tells registered handlers whether the application's services are running, and lets them finish
/// before the first service stops. Thread-safe.
/// </summary>
internal sealed class HostedHandlers(
    IHostApplicationLifetime? host = null, ILoggerFactory? logs = null) : IHostedPart
{
    private readonly ConcurrentQueue<Lazy<Task>> _drains = new();

    /// <summary>A program that starts the hosted services itself never reports its start.</summary>
    private volatile bool _isStartedByHost;
    private volatile bool _isDraining;
    private volatile StageWatch? _watch;
    private bool _hasWarnedOfSlowStart;

    public bool IsRunning => !IsStarting && !IsStopping;

    public bool IsStopping =>
        _isDraining || host is { ApplicationStopping.IsCancellationRequested: true };

    public bool AwaitsHandlers =>
        _drains.Any(drain => drain.IsValueCreated && !drain.Value.IsCompleted);

    private bool IsStarting =>
        _isStartedByHost && host is { ApplicationStarted.IsCancellationRequested: false };

    /// <summary>Without <c>AddGossipNode</c>, only the actor system waits for handlers.</summary>
    public static HostedHandlers Of(IServiceProvider services) =>
        services.GetService<HostedHandlers>()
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
        node.Readiness.AddHostCheck(() =>
            IsStopping ? "the application is stopping, so its responders take no requests"
            : IsStarting ? ExplainStart()
            : null);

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
        var (plan, time) = (node.Lifecycle.Plan, node.Time);
        _watch = node.Lifecycle.Watch;
        _drains.Enqueue(
            new(() => Clocks.WaitInShutdownAsync(drain(plan.Handlers), plan.Workers, time)));
        host?.ApplicationStopping.Register(BeginDrain);
        node.Lifecycle.IntakeEnding += BeginDrain;
        AkkaShutdown.AddDrain(node.System, time, "gossip-handlers", DrainAsync);
        if (IsStopping)
        {
            BeginDrain();
        }
    }

    public void NoteHostStart() => _isStartedByHost = true;

    public async Task FinishAsync(CancellationToken late)
    {
        using var watching = _watch?.Begin(StopStage.Intake);
        await DrainAsync().WaitAsync(late).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>It must not block, because a handler may be what stops the application.</summary>
    private void BeginDrain() => _ = DrainAsync();

    private Task DrainAsync()
    {
        _isDraining = true;
        return Task.WhenAll(_drains.Select(drain => drain.Value));
    }
}
