using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Caching.Memory;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.FusionCache;

/// <summary>
/// The backplane of one cache. It queues its changes, because a cache can be used synchronously,
/// and before the node has started.
/// </summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class GossipBackplane : IFusionCacheBackplane
#pragma warning restore CA1001
{
    /// <summary>A disposal has no token, so it gets the time of a host's shutdown by default.
    /// </summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    private readonly BackplaneHost _host;
    private readonly IFusionCache _cache;
    private readonly TagMarkers _markers;
    private readonly LocalCache _local;
    private readonly ChangeJournal _journal;
    private readonly NotificationSender _sender;
    private readonly Lazy<Task> _closed;
    private readonly CancellationTokenSource _unsubscribed = new();

    /// <summary>Completes when the sender runs, or with null if the node has not started.</summary>
    private readonly TaskCompletionSource<GossipNode?> _connected =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private BackplaneSubscriptionOptions? _subscription;
    private NotificationReceiver? _receiver;

    /// <summary>How many changes have been passed on or reported as lost; -1 until it leaves.
    /// </summary>
    private long _settledChanges = -1;

    public GossipBackplane(
        BackplaneHost host, IFusionCache cache, FusionCacheOptions options, MemoryCache memory)
    {
        (_host, _cache) = (host, cache);
        _markers = new(cache, options, Notify);
        _local = new(cache, options, memory, _markers, NotifyAsync, host);
        _journal = new(host.Clock);
        _sender = new(host, cache.CacheName, _journal);
        _closed = new(LeaveAndCloseAsync);
        host.Add(this);
    }

    public void Subscribe(BackplaneSubscriptionOptions options)
    {
        _subscription = options;

        // The caller may be serving a request, whose trace must not contain the heartbeats.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => RunAsync(options.ChannelName ?? options.CacheName));
        }
    }

    public ValueTask SubscribeAsync(BackplaneSubscriptionOptions options)
    {
        Subscribe(options);
        return ValueTask.CompletedTask;
    }

    /// <summary>It does not block. The host waits for the last changes when it is disposed of.
    /// </summary>
    public void Unsubscribe() => _ = CloseAsync();

    public ValueTask UnsubscribeAsync()
    {
        Unsubscribe();
        return ValueTask.CompletedTask;
    }

    /// <summary>Blocks where <see cref="PublishAsync"/> waits.</summary>
    public void Publish(
        BackplaneMessage message, FusionCacheEntryOptions options,
        CancellationToken token = default) =>
        PublishAsync(message, options, token).AsTask().GetAwaiter().GetResult();

    public async ValueTask PublishAsync(
        BackplaneMessage message, FusionCacheEntryOptions options,
        CancellationToken token = default)
    {
        var notification = new Notification(message.Action, message.CacheKey!, message.Timestamp);

        // Without a distributed cache, the others could not read a computed value. They would
        // compute and announce their own, and the instances would evict each other's entries
        // forever. A computed marker only renews an old removal, but would be read as a new one.
        var isSharedValue = _cache.HasDistributedCache && !_markers.IsMarker(notification.Key);
        var isComputed = FactoryWatch.HasComputed(notification);
        if (isSharedValue || !isComputed)
        {
            var recorded = _local.RecordOwn(notification);
            _sender.Add(recorded);
        }
        else
        {
            _local.NoteClock();
        }

        if (!isComputed)
        {
            _host.StartNodeUnlessStarting(_cache.CacheName);
        }

        // A call in the background has no caller that waiting would slow down.
        if (_host.IsStopping || (!options.AllowBackgroundBackplaneOperations && _sender.IsBusy))
        {
            await _sender.FlushAsync(needsPeer: false, token).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until a cluster member has the changes, or warns.</summary>
    public async Task LeaveAsync(CancellationToken stop)
    {
        if (_settledChanges == _sender.ChangeCount)
        {
            return;
        }

        // FusionCache publishes in the background, so the last change may not have arrived yet.
        _sender.MarkAsLeaving();
        var changes = _sender.ChangeCount;
        var isPassedOn = _receiver is { HasHeardAny: true } receiver
            ? await TryReachKnownInstanceAsync(receiver, stop).ConfigureAwait(false)
            : _host.ExpectsNode && await TryReachMemberAsync(stop).ConfigureAwait(false);
        var settled = isPassedOn ? changes : _sender.ChangeCount;

        // The disposal of the cache and the shutdown of the node can both get here.
        var settledBefore = Interlocked.Exchange(ref _settledChanges, settled);
        if (!isPassedOn && settled > Math.Max(settledBefore, 0))
        {
            _host.Logger.NotPassedOn(_cache.CacheName);
        }
    }

    /// <summary>Stops reading at once, and sending after the last change.</summary>
    public Task CloseAsync() => _closed.Value;

    private async Task LeaveAndCloseAsync()
    {
        using var deadline = new CancellationTokenSource(CloseTimeout, Clocks.Default);
        await _unsubscribed.CancelAsync().ConfigureAwait(false);
        if (_sender.ChangeCount > 0)
        {
            await LeaveAsync(deadline.Token).ConfigureAwait(false);
        }
        else if (_settledChanges < 0)
        {
            // No change can follow a disposal, so there is no reason to look for a member.
            _sender.MarkAsLeaving();
            await _sender.FlushAsync(needsPeer: false, deadline.Token).ConfigureAwait(false);
        }

        _sender.Close();
        _host.Remove(this);
    }

    /// <summary>Also returns true if all other instances have left.</summary>
    private async Task<bool> TryReachKnownInstanceAsync(
        NotificationReceiver receiver, CancellationToken stop)
    {
        // Without a connection, waiting would delay every stop that follows another's crash.
        var needsPeer = _sender.ChangeCount > 0 && receiver.ExpectsOtherInstance
            && await _connected.Task.ConfigureAwait(false) is { } node
            && OtherInstances.AreConnected(node);
        var isSent = await _sender.FlushAsync(needsPeer, stop).ConfigureAwait(false);
        return (isSent && needsPeer) || !receiver.ExpectsOtherInstance;
    }

    /// <summary>Also returns true if the node is meant to be alone.</summary>
    private async Task<bool> TryReachMemberAsync(CancellationToken stop)
    {
        try
        {
            if (await _connected.Task.WaitAsync(stop).ConfigureAwait(false) is not { } node)
            {
                return false;
            }

            var canHaveMembers = NodePeers.CanBeMembers(node);
            var hasCaughtUp = !canHaveMembers || await node
                .WaitForCatchUpAsync(NotificationBatch.Topic, stop).ConfigureAwait(false);
            var needsPeer = canHaveMembers && OtherInstances.MayBeConnected(node);
            return await _sender.FlushAsync(needsPeer, stop).ConfigureAwait(false)
                && (hasCaughtUp || needsPeer) && !NodePeers.LackMemberSettings(node);
        }
        catch (Exception e) when (e is OperationCanceledException or GossipException)
        {
            return false;
        }
    }

    private void Notify(BackplaneMessage message) =>
        _subscription?.IncomingMessageHandler?.Invoke(message);

    private ValueTask NotifyAsync(BackplaneMessage message) =>
        _subscription?.IncomingMessageHandlerAsync?.Invoke(message) ?? ValueTask.CompletedTask;

    private async Task RunAsync(string channel)
    {
        try
        {
            var node = await _host.WaitForNodeAsync().ConfigureAwait(false);
            await RunAsync(node, channel, _unsubscribed.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _connected.TrySetResult(null);
            if (!_unsubscribed.IsCancellationRequested)
            {
                _host.Logger.NotStarted(e, _cache.CacheName);
            }
        }
    }

    private async Task RunAsync(GossipNode node, string channel, CancellationToken stop)
    {
        var receiver = _receiver = new(_host, node, _local, channel, _sender, _journal);
        using var problems = node.AddProblemSource(() => FindProblems(node));
        using var jobs = new PackageJobs(node)
        {
            Time = _host.Time,
            Owner = _cache.CacheName,
            DescribeFailure = (_, error) => DescribeFailure(error),
            IsExpected = _ => _host.IsStopping,
        };
        var sending = _sender.RunAsync(jobs, node, channel, stop);
        _connected.TrySetResult(node);
        await Task.WhenAll(sending, receiver.RunAsync(jobs, stop)).ConfigureAwait(false);
    }

    private IEnumerable<NodeProblem> FindProblems(GossipNode node)
    {
        if (NodePeers.LackMemberSettings(node))
        {
            yield return new(
                BackplaneProblemCodes.NoMembers,
                $"The cache '{_cache.CacheName}' exchanges changes only with cluster members, and "
                + "this node can have none.",
                "Give all instances the same member-secret-file.")
            {
                Subject = _cache.CacheName,
            };
        }
    }

    private NodeProblem DescribeFailure(Exception error) => new(
        BackplaneProblemCodes.Failed,
        $"The cache '{_cache.CacheName}' cannot exchange changes with the other instances. "
        + error.Message,
        "Check the node's other problems, and the distributed cache if there is one.")
    {
        Subject = _cache.CacheName,
        Error = error,
    };
}
