using System.Runtime.CompilerServices;

namespace Gossip.Actors.Messaging.Reading.Readers;

/// <summary>One enumeration of <see cref="IGossipSubscriber.SubscribeAsync{T}"/>.</summary>
internal sealed class MessageSubscription<T> : IAsyncDisposable
    where T : notnull
{
    private static readonly TimeSpan MemoryPause = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly IncomingPipeline _incoming;
    private readonly TopicName _topic;
    private readonly SubscribeOptions _options;
    private readonly Join _join;
    private readonly ReadPolicy _policy;
    private readonly MessageReader<T> _reader;
    private readonly UnreadableMessages _unreadable;
    private readonly ReaderProgress _progress;
    private readonly CancellationToken _stop;
    private IDurableSubscription? _durable;
    private MessageAcknowledgements? _acknowledgements;
    private IAsyncEnumerator<IncomingEntry>? _entries;
    private IncomingEntry? _entry;
    private int _index;
    private bool _startsAtOldest;
    private bool _lacksMemory;
    private MessagePosition _lastDelivered;
    private UnreadableMessageException? _error;

    private MessageSubscription(
        NodeContext node, IncomingPipeline incoming, MessageTypes types, TopicName topic,
        SubscribeOptions options, Join join, ReaderProgress progress, CancellationToken stop)
    {
        _node = node;
        _incoming = incoming.Waiting(stop);
        _topic = topic;
        _options = options;
        _join = join;
        _stop = stop;
        _progress = progress;
        _progress.StuckAfter = options.StuckAfter;
        _policy = ReadPolicy.Of(options);
        _unreadable = new(node, types, options, _policy, progress);
        _reader = new(types)
        {
            Acknowledger = options.Name is null ? null : entry => _acknowledgements!.For(entry),
        };
    }

    /// <summary>Joins the topic, and opens the subscription if the options name one.</summary>
    public delegate Task<IDurableSubscription?> Join(CancellationToken stop);

    public static async IAsyncEnumerable<Message<T>> ReadAsync(
        NodeContext node, IncomingPipeline incoming, MessageTypes types, TopicName topic,
        SubscribeOptions options, Join join, [EnumeratorCancellation] CancellationToken stop)
    {
        var kind = options.Name is null ? ReaderKind.Reader : ReaderKind.Subscription;
        using var own = new ReaderProgress(kind, options.Name) { Cancellation = stop };
        var subscription = new MessageSubscription<T>(
            node, incoming, types, topic, options, join, options.Progress ?? own, stop);
        await using var _ = subscription.ConfigureAwait(false);
        while ((subscription.ReadFromEntry()
            ?? await subscription.ReadMoreAsync().ConfigureAwait(false)) is { } message)
        {
            yield return message;
        }
    }

    public ValueTask DisposeAsync() => _entries?.DisposeAsync() ?? default;

    /// <summary>Returns null at the end of the entry, and at a message that must wait.</summary>
    private Message<T>? ReadFromEntry()
    {
        while (_entry is { } entry && _index < entry.Payloads.Length && _error is null)
        {
            _stop.ThrowIfCancellationRequested();
            _durable?.ThrowIfTakenOver();
            var index = _index++;
            _progress.AdvanceTo(entry.Position - 1, index);
            try
            {
                if (entry.Includes(index)
                    && _reader.Read(_topic, entry.Delivered, index, out _error) is { } message)
                {
                    _lastDelivered = message.Position;
                    return message;
                }
            }
            catch (OutOfMemoryException)
            {
                (_index, _lacksMemory) = (index, true);
                return null;
            }
        }

        return null;
    }

    /// <summary>Waits for the next message; returns null when the sequence ends.</summary>
    private async ValueTask<Message<T>?> ReadMoreAsync()
    {
        try
        {
            while (true)
            {
                if (_lacksMemory)
                {
                    _lacksMemory = false;
                    await Task.Delay(MemoryPause, _node.Time, _stop).ConfigureAwait(false);
                }
                else if (_error is not null)
                {
                    await ResolveAsync(_error).ConfigureAwait(false);
                }
                else if (!await NextEntryAsync().ConfigureAwait(false))
                {
                    return null;
                }

                if (ReadFromEntry() is { } message)
                {
                    return message;
                }
            }
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.Stopped && !_options.StopAtEnd)
        {
            return null;
        }
    }

    private async ValueTask<bool> NextEntryAsync()
    {
        _entries ??= await OpenAsync().ConfigureAwait(false);
        if (_acknowledgements is not null && _entry?.Position >= _incoming.NewestOf(_topic))
        {
            await _acknowledgements.PassAsync(_lastDelivered, _entry.Position, _stop)
                .ConfigureAwait(false);
        }

        // The entries end only with StopAtEnd; they throw when the node shuts down.
        if (!await _entries.MoveNextAsync().ConfigureAwait(false))
        {
            return false;
        }

        // A reader without a name that starts at the beginning has asked for what is left.
        var expectsAll = _entry is not null || !_startsAtOldest;
        _entry = _options.RepeatsWithdrawn && _entries.Current.Originals is not null
            ? _entries.Current with { Originals = null }
            : _entries.Current;
        _index = _entry.FirstIndex;
        _reader.Open(_topic, _entry.Delivered, _entry.Payloads, _entry.Mark);

        // A backplane reports its own losses, and knows which of them matter.
        if (_entry.Delivered.Missed is { } missed && expectsAll && !_topic.IsOfBackplane)
        {
            _node.Logger.EntriesMissed(
                MessageLog.NameOf(_options.Name), _topic.Value, missed.Count, missed.Oldest);
        }

        return true;
    }

    private async Task<IAsyncEnumerator<IncomingEntry>> OpenAsync()
    {
        if (_options is { StopAtEnd: true, Name: not null })
        {
            throw new ArgumentException("A subscription with a name cannot use StopAtEnd.");
        }

        _reader.ThrowIfSelectsNothing();
        _durable ??= await _join(_stop).ConfigureAwait(false);
        if (_durable is not null)
        {
            _acknowledgements = new(_durable) { TopicLeft = _options.TopicLeft };
            return _durable.FollowAsync(_policy, _progress, _stop).GetAsyncEnumerator(_stop);
        }

        var start =
            await _incoming.FindStartAsync(_topic, _options.Start, _stop).ConfigureAwait(false);
        _startsAtOldest = start.Offset == default && _options.Start is not StartAt.AfterCursor;

        // Opening reads the store and can fail. A retry must still start here.
        _options.OnStarted?.Invoke(new StartAt.AtOffset(start.Offset));
        var session = await _incoming.OpenAsync(_topic, start, _policy, _progress, _stop)
            .ConfigureAwait(false);
        var entries = _options.StopAtEnd
            ? session.ReadStoredAsync(_progress, _stop)
            : session.FollowAsync(_progress, _stop);
        return entries.GetAsyncEnumerator(_stop);
    }

    private async ValueTask ResolveAsync(UnreadableMessageException error)
    {
        var outcome = await _unreadable.HandleAsync(error, _durable, _stop).ConfigureAwait(false);
        _error = null;
        if (outcome == UnreadableMessages.Outcome.Registered)
        {
            _index--;
        }
        else if (outcome == UnreadableMessages.Outcome.Moved)
        {
            await DisposeAsync().ConfigureAwait(false);
            _entries = null;
            _entry = null;
            _lastDelivered = default;
        }
    }
}
