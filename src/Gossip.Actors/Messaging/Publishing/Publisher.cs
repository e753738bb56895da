using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The commit step of the <see cref="OutgoingPipeline"/>, which the node also uses for its own
/// entries. It sends calls to topics as soon as there is a free place, and returns their answers.
/// </summary>
internal sealed class Publisher
{
    private readonly NodeReadModel _status;
    private readonly PublishKeyRecovery _keys;
    private readonly int _callsMax;
    private readonly PublishAccumulator _accumulator;

    // Never disposed: calls that wait for a place when the node stops must still get an error.
    private readonly SemaphoreSlim _room;

    public Publisher(
        SignalRouter router, PendingCalls calls, NodeReadModel status, PublishKeyRecovery keys,
        int callsMax, NodeContext node)
    {
        _status = status;
        _keys = keys;
        _callsMax = callsMax;
        _room = new(callsMax);
        _accumulator = new(router, calls, _room, node.Time, node.Options.Times.PushDelay);
    }

    /// <summary>Calls that wait for their commit.</summary>
    public int Waiting => _callsMax - _room.CurrentCount;

    /// <summary>Whether new calls are refused because the node stops.</summary>
    public bool IsStopping => _accumulator.Closed?.Code == CallErrors.Stopped.Code;

    /// <summary>Refuses new calls; without a reason, because the node stops.</summary>
    public void Close(GossipException? reason = null) =>
        _accumulator.Close(reason ?? CallErrors.Stopped);

    /// <exception cref="GossipException">stopped, key-rotated.</exception>
    public void ThrowIfClosed()
    {
        if (_accumulator.Closed is { } reason)
        {
            throw reason;
        }
    }

    /// <inheritdoc cref="PublishAccumulator.WaitForAnswerAsync"/>
    public Task WaitForAnswerAsync(TopicId topic) => _accumulator.WaitForAnswerAsync(topic);

    /// <summary>Creates what orders the writes with keys among the seats of a database.</summary>
    public KeyOrder CreateOrder(NodeFacts facts) => new(facts, _accumulator);

    /// <summary>Commits one payload. Returns null if it would have to wait for a place.</summary>
    public Task<Receipt>? TryPublishAsync(TopicId topic, Payload payload)
    {
        if (!TryEnter())
        {
            return null;
        }

        var call = new IPublishCall.OfOne();
        _accumulator.Add(topic, call, [payload]);
        return call.Task;
    }

    /// <summary>
    /// Commits payloads unchanged in one entry. Of the options, only the publish key applies.
    /// </summary>
    public Task<ImmutableArray<Receipt>> PublishAsync(
        TopicId topic, ImmutableArray<Payload> payloads, PublishOptions how,
        CancellationToken stop) => PublishAsync(topic, payloads, how, earlyCaller: null, stop);

    /// <summary>As above; for the caller, see <see cref="IPublishCall.OfMany"/>.</summary>
    public Task<ImmutableArray<Receipt>> PublishAsync(
        TopicId topic, ImmutableArray<Payload> payloads, PublishOptions how, Task? earlyCaller,
        CancellationToken stop)
    {
        return how.Key is null && !payloads.IsEmpty ? EnterAsync(AddAsync, stop)
            : how.Key is { } given ? SendWithKeyAsync(given)
            : SendAsync(followsRecovery: false);

        Task<ImmutableArray<Receipt>> AddAsync()
        {
            var call = new IPublishCall.OfMany(payloads.Length, earlyCaller);
            _accumulator.Add(topic, call, payloads.AsSpan());
            return call.Task;
        }

        Task<ImmutableArray<Receipt>> SendAsync(bool followsRecovery) => AskAsync(
            topic,
            call => new Signal.Publish(topic, call, payloads, how.Key)
            {
                AllowsAnyContent = how.AllowsAnyContent,
                FollowsRecovery = followsRecovery,
            },
            stop);

        async Task<ImmutableArray<Receipt>> SendWithKeyAsync(PublishKey key)
        {
            while (true)
            {
                var followsRecovery = _keys.HasRestarted;
                if (!_keys.IsDone(topic))
                {
                    await _keys.WaitAsync(topic, key, ThrowIfClosed, stop).ConfigureAwait(false);
                }

                try
                {
                    return await SendAsync(followsRecovery).ConfigureAwait(false);
                }
                catch (GossipException e) when (e.Code == PublishDeduplication.RecoveryNeeded)
                {
                    // A peer has revealed a rollback while the publish was waiting.
                }
            }
        }
    }

    /// <summary>Sends a call to a topic; durable here when the task completes.</summary>
    public Task<ImmutableArray<Receipt>> AskAsync(
        TopicId topic, Func<CallId, Signal.Called> ask, CancellationToken stop) =>
        EnterAsync(() => _accumulator.SendAsync(topic, ask), stop);

    private bool TryEnter()
    {
        ThrowIfClosed();
        return _room.Wait(0, CancellationToken.None);
    }

    private Task<T> EnterAsync<T>(Func<Task<T>> send, CancellationToken stop) =>
        TryEnter() ? send().WaitAsync(stop) : EnterLaterAsync(send, stop);

    private async Task<T> EnterLaterAsync<T>(Func<Task<T>> send, CancellationToken stop)
    {
        _status.Exceed(LimitKind.Publishes, 1);
        await _room.WaitAsync(stop).ConfigureAwait(false);
        return await send().WaitAsync(stop).ConfigureAwait(false);
    }
}
