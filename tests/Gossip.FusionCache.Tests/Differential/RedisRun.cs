using System.Collections.Concurrent;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;
using ZiggyCreatures.Caching.Fusion.Backplane.StackExchangeRedis;

namespace Gossip.FusionCache.Tests.Differential;

/// <summary>Runs a script with FusionCache's backplane for Redis.</summary>
internal sealed class RedisRun(Script script, string redis) : ScriptRun(script, redis)
{
    private readonly ConcurrentDictionary<CountingBackplane, bool> _subscribed = [];

    /// <summary>Removes the second of the differences that the guide lists.</summary>
    public bool ReadsChangeNothing { get; init; }

    /// <summary>This is the first of the differences that the guide lists.</summary>
    protected override bool HidesLoads => !Script.IsShared;

    protected override void AddBackplane(int instance, IFusionCacheBuilder cache)
    {
        var backplane = new RedisBackplane(new RedisBackplaneOptions { Configuration = Redis });
        cache.WithBackplane(new CountingBackplane(backplane, _subscribed))
            .WithOptions(options => options.WaitForInitialBackplaneSubscribe = true);
        if (ReadsChangeNothing)
        {
            cache.WithPostSetup((_, built) => TagCascade.Disable(built, new()));
        }
    }

    /// <summary>That backplane handles its notifications in parallel.</summary>
    protected override Task SettleAsync() => CacheRig.UntilAsync(
        () => _subscribed.Keys.All(each => each.IsIdle), "all notifications are handled");

    private sealed class CountingBackplane(
        RedisBackplane inner, ConcurrentDictionary<CountingBackplane, bool> subscribed)
        : IFusionCacheBackplane
    {
        private int _unhandled;

        public bool IsIdle => Volatile.Read(ref _unhandled) == 0;

        public void Subscribe(BackplaneSubscriptionOptions options)
        {
            inner.Subscribe(new(
                options.CacheName, options.CacheInstanceId, options.ChannelName,
                options.ConnectHandler, Handle, options.ConnectHandlerAsync, HandleAsync));
            subscribed[this] = true;

            void Handle(BackplaneMessage message)
            {
                options.IncomingMessageHandler!(message);
                Interlocked.Decrement(ref _unhandled);
            }

            async ValueTask HandleAsync(BackplaneMessage message)
            {
                await options.IncomingMessageHandlerAsync!(message);
                Interlocked.Decrement(ref _unhandled);
            }
        }

        public void Unsubscribe()
        {
            subscribed.TryRemove(this, out _);
            inner.Unsubscribe();
        }

        public ValueTask SubscribeAsync(BackplaneSubscriptionOptions options) =>
            throw new NotSupportedException();

        public ValueTask UnsubscribeAsync() => throw new NotSupportedException();

        public void Publish(
            BackplaneMessage message, FusionCacheEntryOptions options,
            CancellationToken token = default)
        {
            CountForAll();
            inner.Publish(message, options, token);
        }

        public ValueTask PublishAsync(
            BackplaneMessage message, FusionCacheEntryOptions options,
            CancellationToken token = default)
        {
            CountForAll();
            return inner.PublishAsync(message, options, token);
        }

        private void CountForAll()
        {
            foreach (var receiver in subscribed.Keys)
            {
                Interlocked.Increment(ref receiver._unhandled);
            }
        }
    }
}
