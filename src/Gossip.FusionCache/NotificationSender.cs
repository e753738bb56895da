using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Packages;

namespace Gossip.FusionCache;

/// <summary>
/// Publishes the notifications of one cache in numbered batches. One that cannot be sent is
/// counted too, so the other instances see a gap and drop their entries.
/// </summary>
internal sealed class NotificationSender(BackplaneHost host, string cacheName)
{
    /// <summary>Notifications that can wait for the node, which is about 20 MB.</summary>
    public const int WaitingMax = 100_000;

    /// <summary>The most bytes that JSON needs for one character of a key.</summary>
    private const int CharacterBytesMax = 6;

    /// <summary>The most bytes that JSON needs for a notification without its key.</summary>
    private const int NotificationBytesMax = 64;

    private static readonly PublishOptions WithPeer = new() { Acks = Acks.Peers(1) };

    private readonly Channel<Item> _waiting = Channel.CreateBounded<Item>(WaitingMax);
    private long _numbered;
    private long _dropped;
    private volatile bool _isRunning;
    private volatile bool _isClosed;
    private volatile bool _hasFailed;

    public string Id { get; } = NodeRandom.NextHex(16);

    public bool HasHadChanges { get; private set; }

    public void Add(Notification notification)
    {
        HasHadChanges = true;
        if (!_waiting.Writer.TryWrite(new(notification, null)))
        {
            Interlocked.Increment(ref _dropped);
        }
    }

    /// <summary>
    /// Waits until the node has what is waiting, or also a peer, and returns whether it does. It
    /// does not wait for a node to start.
    /// </summary>
    public async Task<bool> FlushAsync(bool needsPeer, CancellationToken stop)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_isRunning && _waiting.Writer.TryWrite(new(null, sent, needsPeer)))
        {
            await sent.Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return sent.Task.IsCompleted && !_hasFailed;
    }

    /// <summary>Ends <see cref="RunAsync"/> after a last batch.</summary>
    public void Close()
    {
        _isClosed = true;
        AddHeartbeat();
        _waiting.Writer.TryComplete();
    }

    /// <summary>Publishes batches until the sender is closed.</summary>
    public async Task RunAsync(
        PackageJobs jobs, string channel, int payloadLimit, CancellationToken stop)
    {
        _isRunning = true;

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
                // The other half is left for the batch's own fields.
                await PublishAsync(channel, Take(payloadLimit / 2)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A full queue needs no heartbeat, because a batch follows anyway.</summary>
    private bool AddHeartbeat() => _waiting.Writer.TryWrite(default);

    private List<Item> Take(long bytesMax)
    {
        var items = new List<Item>();
        while (_waiting.Reader.TryPeek(out var next))
        {
            bytesMax -= NotificationBytesMax
                + ((long)CharacterBytesMax * (next.Notification?.Key.Length ?? 0));
            if (bytesMax < 0 && items.Count > 0)
            {
                break;
            }

            _waiting.Reader.TryRead(out _);
            items.Add(next);
        }

        return items;
    }

    private async Task PublishAsync(string channel, List<Item> items)
    {
        var notifications = items.Select(i => i.Notification).OfType<Notification>().ToArray();
        var options = items.Exists(item => item.NeedsPeer) ? WithPeer : null;
        if (Interlocked.Exchange(ref _dropped, 0) is > 0 and var dropped)
        {
            _numbered += dropped;
            host.Logger.QueueOverflowed(cacheName, dropped, WaitingMax);
        }

        var isLeaving = _isClosed || host.IsStopping;
        var batch = new NotificationBatch(channel, Id, _numbered, isLeaving, notifications);
        _numbered += notifications.Length;
        try
        {
            batch = batch with { Run = host.Run };
            await host.Publisher.PublishAsync(NotificationBatch.Topic, batch.ToBytes(), options)
                .ConfigureAwait(false);
            _hasFailed = false;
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
            items.ForEach(item => item.Sent?.SetResult());
        }
    }

    private readonly record struct Item(
        Notification? Notification, TaskCompletionSource? Sent, bool NeedsPeer = false);
}
