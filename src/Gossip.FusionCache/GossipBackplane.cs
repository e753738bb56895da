using Gossip.Actors;
using Gossip.Actors.Packages;
using Microsoft.Extensions.Caching.Memory;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.FusionCache;

/// <summary>
/// The backplane of one cache. Its methods do not wait for the node, because a cache can be used
/// synchronously, and before the host has started.
/// </summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class GossipBackplane : IFusionCacheBackplane
#pragma warning restore CA1001
{
    private readonly BackplaneHost _host;
    private readonly IFusionCache _cache;
    private readonly TagMarkers _markers;
    private readonly LocalCache _local;
    private readonly NotificationSender _sender;
    private readonly CancellationTokenSource _unsubscribed = new();

    /// <summary>Completes when the sender runs, or with null if the node has not started.</summary>
    private readonly TaskCompletionSource<GossipNode?> _connected =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private BackplaneSubscriptionOptions? _subscription;
    private NotificationReceiver? _receiver;

    public GossipBackplane(
        BackplaneHost host, IFusionCache cache, FusionCacheOptions options, MemoryCache memory)
    {
        (_host, _cache) = (host, cache);
        _markers = new(cache, options, Notify);
        _local = new(cache, options, memory, _markers, NotifyAsync, host);
        _sender = new(host, cache.CacheName);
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

    public void Unsubscribe()
    {
        _host.Remove(this);
        _unsubscribed.Cancel();
        _sender.Close();
    }

    public ValueTask UnsubscribeAsync()
    {
        Unsubscribe();
        return ValueTask.CompletedTask;
    }

    /// <summary>Blocks only during the shutdown.</summary>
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
        if (isSharedValue || !FactoryWatch.HasComputed(notification))
        {
            var recorded = _local.RecordOwn(notification);
            _sender.Add(recorded);
        }
        else
        {
            _local.NoteClock();
        }

        if (_host.IsStopping)
        {
            await _sender.FlushAsync(needsPeer: false, token).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends what is waiting. An instance that stops before it has heard another one, such as a
    /// short job, also waits until a cluster member has its changes.
    /// </summary>
    public async Task LeaveAsync(CancellationToken stop)
    {
        // FusionCache publishes in the background, so the last change may not have arrived yet.
        if (_receiver is { HasHeardAny: true })
        {
            await _sender.FlushAsync(needsPeer: false, stop).ConfigureAwait(false);
        }
        else if (!await TryReachMemberAsync(stop).ConfigureAwait(false) && _sender.HasHadChanges)
        {
            _host.Logger.NotPassedOn(_cache.CacheName);
        }
    }

    /// <summary>Also returns true if there is no member to reach.</summary>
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
                && (hasCaughtUp || needsPeer);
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
            var node = await _host.Gossip.NodeAsync(CancellationToken.None).ConfigureAwait(false);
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
        var receiver = _receiver = new(_host, node, _local, channel, _sender.Id);
        using var problems = node.AddProblemSource(() => FindProblems(node));
        using var jobs = new PackageJobs(node)
        {
            Time = _host.Time,
            Owner = _cache.CacheName,
            DescribeFailure = (_, error) => DescribeFailure(error),
            IsExpected = _ => _host.IsStopping,
        };
        var sending = _sender.RunAsync(jobs, channel, NodeStore.PayloadLimit(node), stop);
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
