using Gossip.Actors;
using Gossip.Actors.Packages;
using Microsoft.Extensions.Logging;

namespace Gossip.FusionCache;

/// <summary>
/// Applies the notifications of the other instances to one cache, and drops its entries whenever
/// a notification may be missing.
/// </summary>
internal sealed class NotificationReceiver(
    BackplaneHost host, GossipNode node, LocalCache cache, string channel, string ownId)
{
    /// <summary>It bounds how late a loss is noticed, and costs one small message.</summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    /// <summary>A few late heartbeats are no silence, however little the topic keeps.</summary>
    private static readonly TimeSpan SilenceMin = 5 * HeartbeatInterval;

    private readonly SenderLedger _senders = new(host.Time);
    private readonly long _startedAt = host.Time.GetTimestamp();
    private TimeSpan? _silenceMax;
    private long? _cutOffAt;
    private bool _hasWarnedOfSolitude;

    public bool HasHeardAny => _senders.HasHeardAny;

    private TimeSpan Age => host.Time.GetElapsedTime(_startedAt);

    public Task RunAsync(PackageJobs jobs, CancellationToken stop)
    {
        var reading = new PackageJob("cache-read", "read the changes of a cache", ReadAsync)
        {
            Interval = HeartbeatInterval,
            RetryDelay = HeartbeatInterval,
            HasLongPasses = true,
            HasRecovered = () => true,
        };
        var watching = new PackageJob("cache-watch", "look for lost changes", CheckForLossAsync)
        {
            FirstDelay = HeartbeatInterval,
            Interval = HeartbeatInterval,
            RetryDelay = HeartbeatInterval,
        };
        return Task.WhenAll(jobs.Start(reading, stop), jobs.Start(watching, stop));
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        // The host's subscriber would end while the application still serves requests.
        var messages = node.SubscribeAsync<byte[]>(NotificationBatch.Topic, null, stop);
        await foreach (var message in messages.ConfigureAwait(false))
        {
            await ReceiveAsync(message, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Looks for losses that no message reports.</summary>
    private async Task CheckForLossAsync(CancellationToken stop)
    {
        cache.NoteClock();
        await CheckSilenceAsync(stop).ConfigureAwait(false);
        await cache.CatchUpWithClearsAsync(stop).ConfigureAwait(false);
    }

    private async Task ReceiveAsync(Message<byte[]> message, CancellationToken stop)
    {
        // This cache's own heartbeats make sure that there is a next message to report a loss.
        if (message.MissedEntries > 0)
        {
            await DropAsync("its node may have missed messages", stop).ConfigureAwait(false);
        }

        if (NotificationBatch.TryParse(message.Value) is not { } batch)
        {
            await DropAsync($"it cannot read a message of {message.Author}", stop)
                .ConfigureAwait(false);
        }
        else if (batch.Channel == channel && batch.Sender != ownId)
        {
            await ApplyAsync(message.Author, batch, stop).ConfigureAwait(false);
        }
    }

    private async Task ApplyAsync(string author, NotificationBatch batch, CancellationToken stop)
    {
        if (!_senders.Record(author, batch))
        {
            await DropAsync("it has missed changes of another instance", stop)
                .ConfigureAwait(false);
        }

        foreach (var notification in batch.Notifications)
        {
            await cache.ApplyAsync(notification, stop).ConfigureAwait(false);
        }
    }

    private async Task CheckSilenceAsync(CancellationToken stop)
    {
        _silenceMax ??= await FindSilenceMaxAsync(stop).ConfigureAwait(false);
        if (_silenceMax is not { } silenceMax)
        {
            return;
        }

        // An instance that is cut off from its start has no sender that could fall silent.
        if (!_senders.HasHeardAny && _cutOffAt is null && NodePeers.CanBeMembers(node)
            && !await node.WaitForCatchUpAsync(NotificationBatch.Topic, stop).ConfigureAwait(false))
        {
            _cutOffAt = host.Time.GetTimestamp();
        }

        var isStillCutOff = _cutOffAt is { } at && host.Time.GetElapsedTime(at) > silenceMax;
        if (_senders.ForgetSilent(silenceMax) || isStillCutOff)
        {
            _cutOffAt = host.Time.GetTimestamp();
            await DropAsync("it has lost contact with another instance", stop)
                .ConfigureAwait(false);
        }

        if (_cutOffAt is not null && node.ConnectedPeersOf(NotificationBatch.Topic).Count > 0)
        {
            _cutOffAt = null;
        }

        if (!_senders.HasHeardAny && !_hasWarnedOfSolitude && Age > silenceMax
            && OtherInstances.MayBeConnected(node))
        {
            _hasWarnedOfSolitude = true;
            host.Logger.NoOtherInstance(cache.Name);
        }
    }

    /// <summary>Returns null until the node has joined the topic.</summary>
    private async Task<TimeSpan?> FindSilenceMaxAsync(CancellationToken stop)
    {
        var topics = await node.TopicsAsync(stop).ConfigureAwait(false);
        var keep = topics.FirstOrDefault(topic => topic.Name.Value == NotificationBatch.Topic)
            ?.Limits.Keep;
        return keep < SilenceMin ? SilenceMin : keep;
    }

    private async Task DropAsync(string reason, CancellationToken stop)
    {
        var count = cache.DropEntries();

        // Every new instance has missed the changes from before its start.
        var level = Age < SilenceMin || count == 0 ? LogLevel.Debug : LogLevel.Warning;
        host.Logger.EntriesDropped(level, cache.Name, count, reason);

        // The distributed cache must not stop the reader. CheckForLossAsync tries again.
        await cache.CatchUpWithClearsAsync(stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
