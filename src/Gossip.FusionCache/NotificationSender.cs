using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.FusionCache;

/// <summary>
/// Publishes the notifications of one cache in numbered batches. One that cannot be sent is
/// counted too, so the other instances see a gap and drop their entries.
/// </summary>
internal sealed class NotificationSender(
    BackplaneHost host, string cacheName, ChangeJournal journal)
{
    /// <summary>Notifications that can wait for the node, which is about 20 MB.</summary>
    public const int WaitingMax = 100_000;

    /// <summary>Awaited calls wait from here on, which leaves the rest to the others.</summary>
    private const int BusyCount = WaitingMax / 10;

    /// <summary>A welcome is of use only if it covers its own delay and that of the request.
    /// </summary>
    private static readonly TimeSpan WelcomeDelayMax = TimeSpan.FromSeconds(30);

    private static readonly PublishOptions WithPeer = new() { Acks = Acks.Peers(1) };

    private readonly Channel<Item> _waiting = Channel.CreateBounded<Item>(WaitingMax);
    private readonly long _createdAt = host.Clock.GetTimestamp();

    /// <summary>It keeps the journal, the queue and the count of changes in step.</summary>
    private readonly Lock _gate = new();
    private long _added;
    private long _numbered;
    private long _dropped;
    private volatile bool _isRunning;
    private volatile bool _isLeaving;
    private volatile bool _hasFailed;

    public string Id { get; } = NodeRandom.NextHex(16);

    /// <summary>The time since the cache was created.</summary>
    public TimeSpan Age => host.Clock.GetElapsedTime(_createdAt);

    public long ChangeCount => Interlocked.Read(ref _added);

    public bool IsBusy => _waiting.Reader.Count >= BusyCount;

    public void Add(Notification notification)
    {
        lock (_gate)
        {
            journal.Add(Id, notification);
            Interlocked.Increment(ref _added);
            if (!_waiting.Writer.TryWrite(new(notification)))
            {
                Interlocked.Increment(ref _dropped);
            }
        }
    }

    /// <summary>Answers the first batch of another cache, unless the queue is full.</summary>
    public void AddWelcome(GossipNode node, string to, long age, List<SenderSummary> others)
    {
        var period = TimeSpan.FromTicks(Math.Clamp(age, 0, Age.Ticks)) + WelcomeDelayMax;
        var run = host.Run;
        lock (_gate)
        {
            var own = new SenderSummary(Id, $"{node.Did}", run, _added, false, 0, []);
            var senders = others.Append(own).ToList();
            var (covers, changes) =
                journal.Read([.. senders.Select(each => each.Id)], period, ContentBytesMax(node));

            // A cache that is older than the journal has no use for the changes.
            var welcome = covers.Ticks <= age
                ? new Welcome(to, 0, senders)
                : new Welcome(to, covers.Ticks, [.. senders.Select(WithChanges)]);
            _waiting.Writer.TryWrite(new(Welcome: welcome));

            SenderSummary WithChanges(SenderSummary sender) =>
                sender with { Recent = [.. changes[sender.Id]] };
        }
    }

    /// <summary>
    /// Waits until the node has what is waiting, or also a peer, and returns whether it does. It
    /// does not wait for a node to start.
    /// </summary>
    public async Task<bool> FlushAsync(bool needsPeer, CancellationToken stop)
    {
        if (!_isRunning)
        {
            return false;
        }

        var sent = new TaskCompletionSource<bool>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _waiting.Writer.WriteAsync(new(null, sent, needsPeer), stop)
                .ConfigureAwait(false);
            return await sent.Task.WaitAsync(stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException)
        {
            return false;
        }
    }

    /// <summary>Makes all further batches say that silence will follow.</summary>
    public void MarkAsLeaving() => _isLeaving = true;

    /// <summary>Ends <see cref="RunAsync"/> after the last batch.</summary>
    public void Close() => _waiting.Writer.TryComplete();

    /// <summary>Publishes batches until the sender is closed.</summary>
    public async Task RunAsync(
        PackageJobs jobs, GossipNode node, string channel, CancellationToken stop)
    {
        _isRunning = true;
        var window = new SendWindow(node);

        // Each pass waits for its own batch, so no pause is needed.
        var sending = new PackageJob("cache-send", "send the changes of a cache", SendNextAsync)
        {
            Interval = TimeSpan.Zero,
            RetryDelay = TimeSpan.Zero,
        };
        var heartbeats = new PackageJob(
            "cache-heartbeat", "announce a cache", _ => Task.FromResult(AddHeartbeat()))
        {
            Interval = NotificationReceiver.HeartbeatInterval,
        };
        var heartbeatsEnded = jobs.Start(heartbeats, stop);
        await jobs.Start(sending, stop).ConfigureAwait(false);

        // The last batch follows the stop, and a flush needs its answer even without a node.
        while (await _waiting.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            await SendNextAsync(CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await heartbeatsEnded.ConfigureAwait(false);

        async Task SendNextAsync(CancellationToken token)
        {
            if (await _waiting.Reader.WaitToReadAsync(token).ConfigureAwait(false))
            {
                var items = Take(ContentBytesMax(node));
                var bytes = await PublishAsync(node, channel, items).ConfigureAwait(false);
                await window.AdvanceAsync(bytes, CreateHeartbeat(channel)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The other half of a message is left for the batch's own fields.</summary>
    private static int ContentBytesMax(GossipNode node) => NodeStore.PayloadLimit(node) / 2;

    private NotificationBatch CreateHeartbeat(string channel) =>
        new(channel, Id, _numbered, _isLeaving || host.IsStopping, [])
        {
            Run = host.Run,
            Age = Age.Ticks,
        };

    /// <summary>A full queue needs no heartbeat, because a batch follows anyway.</summary>
    private bool AddHeartbeat() => _waiting.Writer.TryWrite(default);

    private List<Item> Take(long bytesMax)
    {
        var items = new List<Item>();
        var bytes = 0L;
        while (_waiting.Reader.TryPeek(out var next))
        {
            // A welcome can fill a batch.
            bytes += next.Welcome is null ? next.Notification?.EstimateBytes() ?? 0 : bytesMax;
            if (bytes > bytesMax && items.Count > 0)
            {
                break;
            }

            _waiting.Reader.TryRead(out _);
            items.Add(next);
        }

        return items;
    }

    /// <summary>Publishes one batch, and returns its size in bytes.</summary>
    private async Task<int> PublishAsync(GossipNode node, string channel, List<Item> items)
    {
        var notifications = items.Select(i => i.Notification).OfType<Notification>().ToArray();
        var options = items.Exists(item => item.NeedsPeer) ? WithPeer : null;
        if (Interlocked.Exchange(ref _dropped, 0) is > 0 and var dropped)
        {
            _numbered += dropped;
            host.Logger.QueueOverflowed(cacheName, dropped, WaitingMax);
        }

        try
        {
            var batch = CreateHeartbeat(channel) with
            {
                Notifications = notifications,
                Welcome = items.Find(item => item.Welcome is not null).Welcome,
            };
            var bytes = batch.ToBytes();
            await node.PublishAsync(NotificationBatch.Topic, bytes, options).ConfigureAwait(false);
            _hasFailed = false;
            return bytes.Length;
        }
        catch (Exception e)
        {
            // A lasting failure is logged once. The node's list of problems shows how long it is.
            if (!_hasFailed && notifications.Length > 0)
            {
                host.Logger.NotSent(e, cacheName, notifications.Length);
            }

            _hasFailed = true;
            throw;
        }
        finally
        {
            _numbered += notifications.Length;
            items.ForEach(item => item.Sent?.SetResult(!_hasFailed));
        }
    }

    private readonly record struct Item(
        Notification? Notification = null, TaskCompletionSource<bool>? Sent = null,
        bool NeedsPeer = false, Welcome? Welcome = null);
}
