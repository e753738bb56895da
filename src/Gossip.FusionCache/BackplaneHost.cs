using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Packages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.FusionCache;

/// <summary>Connects the backplanes of an application to its node and to its shutdown.</summary>
internal sealed class BackplaneHost(IServiceProvider services) : IHostedLifecycleService
{
    private readonly TimeProvider? _time = services.GetService<TimeProvider>();
    private readonly ConcurrentDictionary<GossipBackplane, bool> _backplanes = [];
    private readonly Lock _gate = new();
    private long? _run;
    private volatile bool _isStopping;
    private volatile bool _hasStarted;

    public HostedGossip Gossip { get; } = services.GetService<HostedGossip>()
        ?? throw new InvalidOperationException(
            "WithGossipBackplane needs a node. Call AddGossip on the application's services, or "
            + "AddGossipNode if the application uses Akka.Hosting.");

    /// <summary>Because it is injected, the node stops after all hosted services.</summary>
    public IGossipPublisher Publisher { get; } = services.GetRequiredService<IGossipPublisher>();

    /// <summary>The time that the node trusts. Use it only once the node runs.</summary>
    public TimeProvider Time => field ??= Clocks.Of(Gossip.Node, _time);

    public ILogger Logger { get; } =
        services.GetService<ILoggerFactory>()?.CreateLogger(BackplaneLog.Category)
        ?? NullLogger.Instance;

    public bool IsStopping => _isStopping;

    /// <summary>See <see cref="NotificationBatch.Run"/>. Use it only once the node runs.</summary>
    public long Run
    {
        get
        {
            using var scope = _gate.EnterScope();
            return _run ??= RunCounter.Next(Gossip.Node, "fusioncache-runs");
        }
    }

    public void Add(GossipBackplane backplane) => _backplanes[backplane] = true;

    public void Remove(GossipBackplane backplane) => _backplanes.TryRemove(backplane, out _);

    /// <summary>Sends what is waiting, and tells the other instances that this one leaves.
    /// </summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _isStopping = true;

        // After a failed start, the node may never come.
        return _hasStarted
            ? Task.WhenAll(_backplanes.Keys.Select(each => each.LeaveAsync(cancellationToken)))
            : Task.CompletedTask;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _hasStarted = true;
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
