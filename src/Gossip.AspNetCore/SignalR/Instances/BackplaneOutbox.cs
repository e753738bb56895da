using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Packages;
using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Numbers this instance's messages and publishes them in that order. A memory topic never waits
/// for a peer, so neither does a sender. Thread-safe.
/// </summary>
internal sealed class BackplaneOutbox(InstanceContext context)
{
    /// <summary>So many messages can share one signature.</summary>
    private const int BatchMax = 256;

    /// <summary>How far senders can run ahead of the publishes, which then form batches.</summary>
    private const int AheadBytesMax = 64 << 10;

    /// <summary>The sender begins the publish itself, before it serves its own clients.</summary>
    private readonly Channel<Item> _queue = Channel.CreateUnbounded<Item>(
        new() { SingleReader = true, AllowSynchronousContinuations = true });

    private long _count;
    private TimeSpan _previousTime;
    private long _queuedBytes;
    private volatile bool _hasFailed;
    private volatile bool _isClosing;

    /// <summary>From now on, every sender waits, because the node may stop at any time.</summary>
    public void BeginClose() => _isClosing = true;

    /// <summary>Queues a message, and waits for its publish only if the queue is long or failing.
    /// </summary>
    /// <exception cref="GossipException">payload-too-large, which is not in the task.</exception>
    public Task QueueAsync(BackplaneMessage message)
    {
        var published = SendAsync(message);
        var mustWait = _hasFailed || _isClosing || published.IsFaulted
            || Interlocked.Read(ref _queuedBytes) > AheadBytesMax;
        return mustWait ? published : Task.CompletedTask;
    }

    /// <summary>Queues a message at once. The task completes when it is in the topic.</summary>
    /// <exception cref="GossipException">payload-too-large, which is not in the task.</exception>
    public Task SendAsync(BackplaneMessage message)
    {
        var encoded = MessageFormat.Encode(message);
        var limit = NodeStore.PayloadLimit(context.Node);
        if (encoded.Length > limit)
        {
            throw new GossipException(
                GossipErrorCodes.PayloadTooLarge,
                $"The SignalR message has {encoded.Length} bytes with all hub protocols and "
                + $"recipients, and the limit is {limit}. Send less, or raise "
                + "sizes.payload-bytes-max on all nodes.");
        }

        var isCounted = message is not (Heartbeat or Goodbye or Probe or ProbeAnswer);
        var item = new Item(encoded, context.Now, isCounted);
        Interlocked.Add(ref _queuedBytes, encoded.Length);
        if (!_queue.Writer.TryWrite(item))
        {
            Finish(item, CreateStoppedError());
        }

        return item.Published.Task;
    }

    /// <summary>Sends without waiting. The job that publishes reports a failure.</summary>
    /// <exception cref="GossipException">payload-too-large.</exception>
    public void Post(BackplaneMessage message) => _ = SendAsync(message);

    public static GossipException CreateStoppedError() =>
        new(GossipErrorCodes.Stopped, "The SignalR backplane has stopped.");

    /// <summary>Waits for messages, and publishes one batch. A failed batch is not repeated.
    /// </summary>
    public async Task PublishNextAsync(CancellationToken stop)
    {
        await _queue.Reader.WaitToReadAsync(stop).ConfigureAwait(false);
        List<Item> batch = [];
        while (batch.Count < BatchMax && _queue.Reader.TryRead(out var item))
        {
            WriteEnvelope(item);
            batch.Add(item);
        }

        await PublishAsync(batch).ConfigureAwait(false);
    }

    /// <summary>Refuses new messages, and gives each waiting one its result.</summary>
    public async Task CloseAsync()
    {
        _queue.Writer.TryComplete();
        while (_queue.Reader.TryPeek(out _))
        {
            await PublishNextAsync(CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void WriteEnvelope(Item item)
    {
        MessageFormat.WriteEnvelope(
            item.Encoded, new(context.Run, item.Time, _count, _previousTime, item.IsCounted));
        if (item.IsCounted)
        {
            _count++;
            _previousTime = item.Time > _previousTime ? item.Time : _previousTime;
        }
    }

    private async Task PublishAsync(List<Item> batch)
    {
        Exception? failure = null;
        try
        {
            await context.Node.PublishManyAsync(context.Topic, batch.Select(item => item.Encoded))
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            failure = e;
            throw;
        }
        finally
        {
            _hasFailed = failure is not null;
            batch.ForEach(item => Finish(item, failure));
        }
    }

    private void Finish(Item item, Exception? failure)
    {
        Interlocked.Add(ref _queuedBytes, -item.Encoded.Length);
        if (failure is null)
        {
            item.Published.SetResult();
            return;
        }

        // Reading the exception marks it as observed, in case the sender does not wait.
        item.Published.SetException(failure);
        _ = item.Published.Task.Exception;
    }

    private sealed record Item(byte[] Encoded, TimeSpan Time, bool IsCounted)
    {
        public TaskCompletionSource Published { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
