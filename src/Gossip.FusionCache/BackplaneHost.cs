using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.FusionCache;

/// <summary>Connects the backplanes of an application to its node and to its shutdown.</summary>
internal sealed class BackplaneHost : IHostedPart, IAsyncDisposable, IDisposable
{
    private readonly IServiceProvider _services;
    private readonly HostedGossip _gossip;
    private readonly NodeLaunch _launch;
    private readonly TaskCompletionSource<GossipNode> _startedWithoutHost =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly Lazy<Task<GossipNode>> _startedByHost;
    private readonly TimeProvider? _time;
    private readonly ConcurrentDictionary<GossipBackplane, bool> _backplanes = [];
    private readonly Lock _gate = new();
    private GossipNode? _node;
    private long? _run;
    private bool _isStarting;
    private volatile bool _isStopping;
    private volatile bool _hasStarted;

    public BackplaneHost(IServiceProvider services, TimeProvider? time = null)
    {
        _gossip = services.GetService<HostedGossip>() ?? throw new InvalidOperationException(
            "WithGossipBackplane needs a node. Call AddGossip on the application's services, or "
            + "AddGossipNode if the application uses Akka.Hosting.");
        _launch = services.GetRequiredService<NodeLaunch>();
        (_services, _time) = (services, time);
        Logger = services.GetService<ILoggerFactory>()?.CreateLogger(BackplaneLog.Category)
            ?? NullLogger.Instance;

        // Once the publisher has been injected, the node stops after all hosted services.
        services.GetRequiredService<IGossipPublisher>();

        // The setup of an actor system can use a cache, which must not resolve that system in turn.
        // Such a node is therefore left to the host.
        _startedByHost = new(() => _gossip.NodeAsync(CancellationToken.None));
        var registrations = services.GetService<IServiceProviderIsService>();
        _isStarting = registrations?.IsService(typeof(ActorSystem)) == true;
        if (!_isStarting)
        {
            // This creates the node's service first, so the container disposes of it later.
            _ = _startedByHost.Value;
        }
    }

    /// <summary>The time without the node's corrections, which is available before its start.
    /// </summary>
    public TimeProvider Clock => _time ?? Clocks.Default;

    /// <summary>The time that the node trusts. Use it only once the node runs.</summary>
    public TimeProvider Time => field ??= Clocks.Of(_node!, _time);

    public ILogger Logger { get; }

    /// <summary>False if the node may never come, as after a failed start.</summary>
    public bool ExpectsNode => _hasStarted || _startedWithoutHost.Task.IsCompleted
        || _startedByHost is { IsValueCreated: true, Value.IsCompletedSuccessfully: true };

    public bool IsStopping => _isStopping;

    /// <summary>See <see cref="NotificationBatch.Run"/>. Use it only once the node runs.</summary>
    public long Run
    {
        get
        {
            using var scope = _gate.EnterScope();
            return _run ??= RunCounter.Next(_node!, "fusioncache-runs");
        }
    }

    public void Add(GossipBackplane backplane) => _backplanes[backplane] = true;

    public void Remove(GossipBackplane backplane) => _backplanes.TryRemove(backplane, out _);

    public async Task<GossipNode> WaitForNodeAsync()
    {
        var started = await Task.WhenAny(_startedByHost.Value, _startedWithoutHost.Task)
            .ConfigureAwait(false);
        var node = await started.ConfigureAwait(false);
        Attach(node);
        return node;
    }

    /// <summary>
    /// Starts the node for a job that may never start its host. The first call blocks, because
    /// FusionCache does not await it, and a node cannot start while its container is disposed of.
    /// </summary>
    public void StartNodeUnlessStarting(string cacheName)
    {
        if (Interlocked.Exchange(ref _isStarting, true))
        {
            return;
        }

        try
        {
            var node = _launch.StartNow();
            Attach(node);
            _startedWithoutHost.SetResult(node);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.NotStarted)
        {
            // Only the application can start this node, and the changes wait for it.
        }
        catch (Exception e)
        {
            Logger.NotStarted(e, cacheName);
        }
    }

    /// <summary>Sends what is waiting, and tells the other instances that this one leaves.
    /// </summary>
    public Task FinishAsync(CancellationToken late)
    {
        _isStopping = true;
        return Task.WhenAll(_backplanes.Keys.Select(each => each.LeaveAsync(late)));
    }

    public void NoteHostStart()
    {
        Volatile.Write(ref _isStarting, true);
        foreach (var setup in _services.GetServices<CacheSetup>())
        {
            setup.Check(_services);
        }
    }

    public Task OpenAsync(CancellationToken stop)
    {
        _hasStarted = true;

        // A job can end before a backplane has noticed the node.
        if (_startedByHost.Value.IsCompletedSuccessfully)
        {
            Attach(_gossip.Node);
        }

        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        _isStopping = true;
        if (_node is { } node)
        {
            NodeShutdown.AnnounceFlush(node);
        }

        return new(Task.WhenAll(_backplanes.Keys.Select(each => each.CloseAsync())));
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>The container disposes of the node first if a service has injected it later.
    /// </summary>
    private void Attach(GossipNode node)
    {
        lock (_gate)
        {
            if (_node is null)
            {
                _node = node;
                NodeShutdown.AddFlush(node, FinishAsync);
            }
        }
    }
}
