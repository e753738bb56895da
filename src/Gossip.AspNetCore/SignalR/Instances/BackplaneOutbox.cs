using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>Numbers this instance's messages and publishes them in that order. Thread-safe.
/// </summary>
internal sealed class BackplaneOutbox(InstanceContext context)
{
    /// <summary>So many messages can share one signature.</summary>
    private const int BatchMax = 256;

    /// <summary>How far senders can run ahead of the publishes, which then form batches.</summary>
    private const int AheadBytesMax = 64 << 10;

    /// <summary>The sender begins the publish itself, before it serves its own clients.</summary>
    private readonly Channel<OutboxItem> _queue = Channel.CreateUnbounded<OutboxItem>(
        new() { SingleReader = true, AllowSynchronousContinuations = true });

    private readonly int _payloadBytesMax = NodeStore.PayloadLimit(context.Node);
    private long _count;
    private TimeSpan _previousTime;
    private long _queuedBytes;
    private volatile bool _hasFailed;
    private volatile bool _isClosing;
    private volatile bool _hasLeft;

    public bool HasLeft => _hasLeft;

    /// <summary>Whether a sender must wait for the publish of its message.</summary>
    public bool IsCongested =>
        _hasFailed || _isClosing || Interlocked.Read(ref _queuedBytes) > AheadBytesMax;

    /// <summary>From now on, every sender waits, because the node may stop at any time.</summary>
    public void BeginClose() => _isClosing = true;

    /// <exception cref="GossipException">payload-too-large.</exception>
    public OutboxItem Encode(BackplaneMessage message)
    {
        // All parts of a message must fit into the topic, beside those of other instances.
        var limit = Math.Max(_payloadBytesMax, context.TopicBytesMax / 4);
        var encoded = MessageFormat.Encode(message);
        if (encoded.Length > limit)
        {
            throw new GossipException(
                GossipErrorCodes.PayloadTooLarge,
                $"The SignalR message has {encoded.Length} bytes with all hub protocols and "
                + $"recipients, and the limit is {limit}. Send less, or raise bytes-max for "
                + $"'{context.Topic}' in retention.topics to four times its size on all nodes.");
        }

        return new(encoded, isCounted: true);
    }

    /// <summary>Queues a message. The job that publishes reports a failure.</summary>
    public void Add(OutboxItem item)
    {
        item.Time = context.Now;
        Interlocked.Add(ref _queuedBytes, item.Encoded.Length);
        if (!_queue.Writer.TryWrite(item))
        {
            Finish(item, CreateStoppedError());
        }
    }

    /// <exception cref="GossipException">payload-too-large.</exception>
    public void Post(BackplaneMessage message) => Add(Encode(message));

    /// <summary>Queues a message whose loss concerns no client.</summary>
    public OutboxItem PostUncounted(BackplaneMessage message)
    {
        var item = new OutboxItem(MessageFormat.Encode(message), isCounted: false);
        Add(item);
        return item;
    }

    /// <summary>
    /// From now on, every batch ends with a goodbye, because an instance that starts later may get
    /// only the last one.
    /// </summary>
    public Task SayGoodbyeAsync()
    {
        _hasLeft = true;
        return PostUncounted(new Heartbeat()).Published;
    }

    public static GossipException CreateStoppedError() =>
        new(GossipErrorCodes.Stopped, "The SignalR backplane has stopped.");

    /// <summary>Waits for messages, and publishes one batch. A failed batch is not repeated.
    /// </summary>
    public async Task PublishNextAsync(CancellationToken stop)
    {
        await _queue.Reader.WaitToReadAsync(stop).ConfigureAwait(false);
        List<OutboxItem> batch = [];
        while (batch.Count < BatchMax && _queue.Reader.TryRead(out var item))
        {
            batch.Add(item);
        }

        await PublishAsync(batch).ConfigureAwait(false);
    }

    /// <summary>Refuses new messages, and gives each waiting one its result.</summary>
    public async Task CloseAsync()
    {
        BeginClose();
        _queue.Writer.TryComplete();
        while (_queue.Reader.TryPeek(out _))
        {
            await PublishNextAsync(CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Gives a message the next number, and returns the payloads that hold it.</summary>
    private IEnumerable<byte[]> NumberAndSplit(OutboxItem item)
    {
        var envelope =
            new SenderEnvelope(context.Run, item.Time, _count, _previousTime, item.IsCounted);
        MessageFormat.WriteEnvelope(item.Encoded, envelope);
        if (item.IsCounted)
        {
            _count++;
            _previousTime = item.Time > _previousTime ? item.Time : _previousTime;
        }

        return item.Encoded.Length <= _payloadBytesMax
            ? [item.Encoded]
            : MessageParts.Split(item.Encoded, envelope, _payloadBytesMax);
    }

    private async Task PublishAsync(List<OutboxItem> batch)
    {
        Exception? failure = null;
        try
        {
            var payloads = batch.SelectMany(NumberAndSplit).ToList();
            if (_hasLeft)
            {
                var goodbye = MessageFormat.Encode(new Goodbye());
                payloads.AddRange(
                    NumberAndSplit(new(goodbye, isCounted: false) { Time = context.Now }));
            }

            await context.Node.PublishManyAsync(context.Topic, payloads).ConfigureAwait(false);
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

    private void Finish(OutboxItem item, Exception? failure)
    {
        Interlocked.Add(ref _queuedBytes, -item.Encoded.Length);
        item.Finish(failure);
    }
}
