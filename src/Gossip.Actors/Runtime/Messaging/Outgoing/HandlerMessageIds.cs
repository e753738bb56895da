using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Gives <see cref="DerivedIds"/> to the messages that one attempt of a consumer group's handler
/// publishes, and records what it has published. Thread-safe.
/// </summary>
internal sealed class HandlerMessageIds : IDisposable
{
    private static readonly AsyncLocal<HandlerMessageIds?> Running = new();

    private readonly string _group;
    private readonly TopicName _topic;
    private readonly ImmutableArray<GroupDelivery> _inputs;
    private readonly FailedBatchOutputs _earlier;
    private State? _state;
    private volatile bool _hasEnded;

    /// <summary>Applies to the calling asynchronous method, and to all that it calls.</summary>
    public HandlerMessageIds(
        GroupId group, TopicName topic, ImmutableArray<GroupDelivery> inputs,
        FailedBatchOutputs earlier)
    {
        (_group, _topic, _inputs, _earlier) = (group.Name, topic, inputs, earlier);
        Running.Value = this;
    }

    /// <summary>Null outside a handler, and in a task that has outlived its handler.</summary>
    public static HandlerMessageIds? Current =>
        Running.Value is { _hasEnded: false } running ? running : null;

    /// <summary>The hashes of the ids of the messages that are stored.</summary>
    public ImmutableHashSet<UInt128>? Published => _state?.Published;

    public void Dispose() => _hasEnded = true;

    /// <summary>Ends an attempt that has failed, so that later ones can use its ids.</summary>
    public void Fail()
    {
        _hasEnded = true;
        if (_state is { } state)
        {
            lock (state)
            {
                state.Ids.Fail();
            }
        }
    }

    /// <summary>Replaces the placeholders of a call with ids.</summary>
    /// <exception cref="GossipException">store-….</exception>
    public async Task IdentifyAsync(
        TopicName topic, OutgoingPayload[] messages, MessageIdIndex index, CancellationToken stop)
    {
        if (_state is null)
        {
            ConsumedMessage[] inputs =
            [
                .. _inputs.Select(input => new ConsumedMessage(
                    _topic, input.Entry.Entry, input.Index, input.Entry.Payloads[input.Index])),
            ];
            var ids = inputs is [var only]
                ? await DerivedIds.CreateAsync(_group, only, index, stop).ConfigureAwait(false)
                : DerivedIds.ForBatch(_group, inputs);
            Interlocked.CompareExchange(ref _state, new(_earlier.Begin(inputs, ids)), null);
        }

        foreach (var message in messages.Where(message => message.IdSource == IdSource.Handler))
        {
            var kind = KindOf(topic, message);
            lock (_state)
            {
                var id = _state.Failed.GetValueOrDefault(kind) is { Count: > 0 } kept
                    ? kept.Dequeue()
                    : _state.Ids.Next(kind);
                message.SetId(id, IdSource.Handler);
            }
        }
    }

    public void NoteStored(TopicId topic, OutgoingPayload[] messages)
    {
        lock (_state!)
        {
            _state.Published = _state.Published.Union(
                messages.Select(message => IdentifiedMessage.HashOf(topic, message.Id!)));
        }
    }

    /// <summary>
    /// Keeps the ids of a failed publish for its repetition within this attempt, which would
    /// otherwise count as a second, equal output.
    /// </summary>
    public void KeepForRetry(TopicName topic, OutgoingPayload[] messages)
    {
        foreach (var message in messages)
        {
            if (message is { IdSource: IdSource.Handler, Id: not DerivedIds.Placeholder })
            {
                var kind = KindOf(topic, message);
                lock (_state!)
                {
                    _state.Failed.TryAdd(kind, []);
                    _state.Failed[kind].Enqueue(message.Id!);
                }
            }
        }
    }

    private static UInt128 KindOf(TopicName topic, OutgoingPayload message) =>
        DerivedIds.KindOf(topic, message.Payload, message.Options.Delay);

    /// <summary>Made at the first publish, because most handlers publish nothing.</summary>
    private sealed class State(FailedBatchOutputs.Loan ids)
    {
        public FailedBatchOutputs.Loan Ids => ids;

        public Dictionary<UInt128, Queue<string>> Failed { get; } = [];

        public ImmutableHashSet<UInt128> Published { get; set; } = [];
    }
}
