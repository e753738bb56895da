using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Gives <see cref="DerivedIds"/> to the messages that one attempt of a consumer group's handler
/// publishes, and records what it has published. Thread-safe.
/// </summary>
internal sealed class AttemptMessageIds(
    string group, TopicName source, ImmutableArray<GroupDelivery> deliveries,
    FailedBatchOutputs earlier) : HandlerMessageIds
{
    private State? _state;

    /// <summary>The hashes of the ids of the messages that are stored.</summary>
    public ImmutableHashSet<UInt128>? Published => _state?.Published;

    /// <summary>Ends an attempt that has failed, so that later ones can use its ids.</summary>
    public void Fail()
    {
        Dispose();
        if (_state is { } state)
        {
            lock (state)
            {
                state.Ids.Fail();
            }
        }
    }

    public override async Task IdentifyAsync(
        TopicName topic, OutgoingPayload[] messages, MessageIdIndex index, CancellationToken stop)
    {
        if (_state is null)
        {
            ConsumedMessage[] inputs =
            [
                .. deliveries.Select(input => new ConsumedMessage(
                    source, input.Entry.Entry, input.Index, input.Entry.Payloads[input.Index])),
            ];
            var ids = inputs is [var only]
                ? await DerivedIds.CreateAsync(group, only, index, stop).ConfigureAwait(false)
                : DerivedIds.ForBatch(group, inputs);
            Interlocked.CompareExchange(ref _state, new(earlier.Begin(inputs, ids)), null);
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

    public override void NoteStored(TopicId topic, OutgoingPayload[] messages)
    {
        lock (_state!)
        {
            _state.Published = _state.Published.Union(
                messages.Select(message => IdentifiedMessage.HashOf(topic, message.Id!)));
        }
    }

    public override void KeepForRetry(TopicName topic, OutgoingPayload[] messages)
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
