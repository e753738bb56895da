using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Logging;

namespace Gossip.FusionCache;

/// <summary>
/// Applies the notifications of the other instances to one cache, and drops its entries whenever
/// a notification may be missing.
/// </summary>
#pragma warning disable CA1001 // A semaphore whose wait handle is not used holds no resources.
internal sealed class NotificationReceiver(
    BackplaneHost host, GossipNode node, LocalCache cache, string channel,
    NotificationSender own, ChangeJournal journal)
#pragma warning restore CA1001
{
    /// <summary>The clock of another machine may run this much faster than the local one.</summary>
    private const double ClockRateMax = 1.001;

    private const string GapReason = "its node may have missed messages";

    /// <summary>It bounds how late a loss is noticed, and costs one small message.</summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    /// <summary>A few late heartbeats are no silence, however little the topic keeps.</summary>
    private static readonly TimeSpan SilenceMin = 5 * HeartbeatInterval;

    private readonly SenderLedger _senders = new(host.Time);
    private readonly long _startedAt = host.Time.GetTimestamp();
    private readonly TimeSpan _cacheAgeAtStart = own.Age;

    /// <summary>The reader and the watch take turns, because both can end the wait.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Null once the cache is no longer new.</summary>
    private WelcomeWait? _wait = new();
    private bool _hasRead;
    private TimeSpan? _silenceMax;
    private long? _cutOffAt;
    private bool _hasWarnedOfSolitude;

    public bool HasHeardAny { get; private set; }

    /// <summary>A new cache records the senders that it hears only after its welcome.</summary>
    public bool ExpectsOtherInstance => _wait is { HoldsAny: true } || _senders.HasRunning;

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
            await TakeTurnAsync(() => ReceiveAsync(message, stop), stop).ConfigureAwait(false);
        }
    }

    /// <summary>Looks for losses that no message reports.</summary>
    private async Task CheckForLossAsync(CancellationToken stop)
    {
        cache.NoteClock();
        if (_wait is not null)
        {
            await TakeTurnAsync(() => ReleaseHeldAsync(stop), stop).ConfigureAwait(false);
        }

        await CheckSilenceAsync(stop).ConfigureAwait(false);
        await cache.CatchUpWithClearsAsync(stop).ConfigureAwait(false);
    }

    private async Task TakeTurnAsync(Func<Task> step, CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            await step().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task ReceiveAsync(Message<byte[]> message, CancellationToken stop)
    {
        // This cache's own heartbeats make sure that there is a next message to report a loss.
        // The senders' counts show whether anything from before the first message is needed.
        if (message.MissedEntries > 0 && _hasRead)
        {
            await NoteGapAsync(stop).ConfigureAwait(false);
        }

        _hasRead = true;
        if (NotificationBatch.TryParse(message.Value) is not { } batch)
        {
            await DropAsync($"it cannot read a message of {message.Author}", stop)
                .ConfigureAwait(false);
        }
        else if (batch.Channel != channel)
        {
            _wait?.NoteOtherCache(message.Author, Age);
        }
        else if (batch.Sender != own.Id)
        {
            await ReceiveAsync(message.Author, batch, stop).ConfigureAwait(false);
        }

        await ReleaseHeldAsync(stop).ConfigureAwait(false);
    }

    private Task NoteGapAsync(CancellationToken stop)
    {
        if (_wait is null)
        {
            return DropAsync(GapReason, stop);
        }

        _wait.HasGap = true;
        return Task.CompletedTask;
    }

    private async Task ReceiveAsync(string author, NotificationBatch batch, CancellationToken stop)
    {
        HasHeardAny = true;
        var isFirst = !(_wait?.HasHeard(batch.Sender) ?? _senders.Knows(batch.Sender));
        if (isFirst && batch is { Age: { } age, IsLeaving: false })
        {
            own.AddWelcome(node, batch.Sender, age, _senders.Summarize());
        }

        var welcome = batch.Welcome?.To == own.Id ? batch.Welcome : null;
        _wait?.NoteHeard(author, batch, isAnswer: welcome is not null);
        if (welcome is not null && !_senders.HasForgottenAny)
        {
            await AcceptAsync(welcome, batch.Sender, stop).ConfigureAwait(false);
        }

        await HoldOrApplyAsync(author, batch, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Applies the changes that may be younger than the cache. A welcome that was delayed makes
    /// them look younger than they are, and never older.
    /// </summary>
    private async Task AcceptAsync(Welcome welcome, string from, CancellationToken stop)
    {
        var cacheAge = ((_cacheAgeAtStart + Age) * ClockRateMax).Ticks;
        var unknown = welcome.Senders.Where(each => each.Id != own.Id && !_senders.Knows(each.Id));
        if (welcome.Covers <= cacheAge)
        {
            // A sender that has left will not show by itself that its changes are missing here.
            foreach (var sender in unknown.Where(each => each.Id != from))
            {
                var heartbeat = sender.ToHeartbeat(channel);
                await HoldOrApplyAsync(sender.Node, heartbeat, stop).ConfigureAwait(false);
            }

            return;
        }

        foreach (var sender in unknown)
        {
            var changes = sender.Recent.Where(each => each.Age <= cacheAge);
            await ApplyAsync(sender.Id, changes.Select(each => each.Change), stop)
                .ConfigureAwait(false);
            _senders.Adopt(sender);
        }

        _wait?.HasGap = false;
    }

    private Task HoldOrApplyAsync(string author, NotificationBatch batch, CancellationToken stop)
    {
        if (_wait is null)
        {
            return ApplyAsync(author, batch, stop);
        }

        _wait.Hold(author, batch);
        return Task.CompletedTask;
    }

    /// <summary>Applies the batches of known senders, and all once no welcome can come.</summary>
    private async Task ReleaseHeldAsync(CancellationToken stop)
    {
        if (_wait is not { } wait || !_hasRead)
        {
            return;
        }

        var isOver = wait.IsFull || Age > NodeLaunch.CatchUpTimeout(node);
        var releasesAll = isOver || !MayGetWelcome(wait);
        _wait = isOver ? null : wait;
        if (releasesAll && wait.HasGap)
        {
            wait.HasGap = false;
            await DropAsync(GapReason, stop).ConfigureAwait(false);
        }

        foreach (var (author, batch) in wait.Release(each => releasesAll || _senders.Knows(each)))
        {
            await ApplyAsync(author, batch, stop).ConfigureAwait(false);
        }
    }

    private bool MayGetWelcome(WelcomeWait wait)
    {
        // A member's first entries can arrive a moment before the topic lists it.
        var peers = node.ConnectedPeersOf(NotificationBatch.Topic);
        return wait.ExpectsAnswer(peers) || (peers is [] && NodePeers.IncludeConnectedMember(node));
    }

    private async Task ApplyAsync(string author, NotificationBatch batch, CancellationToken stop)
    {
        if (!_senders.Record(author, batch))
        {
            await DropAsync("it has missed changes of another instance", stop)
                .ConfigureAwait(false);
        }

        await ApplyAsync(batch.Sender, _senders.SkipAdopted(batch), stop).ConfigureAwait(false);
    }

    private async Task ApplyAsync(
        string sender, IEnumerable<Notification> changes, CancellationToken stop)
    {
        foreach (var change in changes)
        {
            journal.Add(sender, change);
            await cache.ApplyAsync(change, stop).ConfigureAwait(false);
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
        if (!HasHeardAny && _cutOffAt is null && NodePeers.CanBeMembers(node)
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

        if (!HasHeardAny && !_hasWarnedOfSolitude && Age > silenceMax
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
        journal.NoteLoss();
        var count = cache.DropEntries();
        var level = count == 0 ? LogLevel.Debug : LogLevel.Warning;
        host.Logger.EntriesDropped(level, cache.Name, count, reason);

        // The distributed cache must not stop the reader. CheckForLossAsync tries again.
        await cache.CatchUpWithClearsAsync(stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
