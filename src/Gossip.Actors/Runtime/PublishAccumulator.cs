using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Passes calls on to their topics, in order. A publish goes at once if its topic has none to
/// answer; else it waits with others for the next answer, as in Nagle's algorithm. They would share
/// a commit anyway, and so they share a message too.
/// </summary>
/// <param name="router">Reaches the topics.</param>
/// <param name="calls">Takes their answers.</param>
/// <param name="room">Has a place taken for each call, which is released with the answer.</param>
internal sealed class PublishAccumulator(
    SignalRouter router, PendingCalls calls, SemaphoreSlim room)
{
    private readonly Lock _gate = new();

    /// <summary>What waits, by topic. A topic that is listed has a batch to answer.</summary>
    private readonly Dictionary<TopicId, PublishBatch?> _waiting = [];

    private volatile GossipException? _closed;

    /// <summary>Why calls are refused; null while they are taken.</summary>
    public GossipException? Closed => _closed;

    /// <summary>Sends all that waits, and refuses what comes later.</summary>
    public void Close(GossipException reason)
    {
        lock (_gate)
        {
            _closed = reason;
            _waiting.Keys.ToList().ForEach(Flush);
        }
    }

    public void Add(TopicId topic, IPublishCall call, ReadOnlySpan<Payload> payloads)
    {
        lock (_gate)
        {
            if (_closed is { } reason)
            {
                room.Release();
                call.SetException(reason);
            }
            else if (_waiting.GetValueOrDefault(topic)?.TryAdd(call, payloads) != true)
            {
                Flush(topic);
                var isIdle = !_waiting.ContainsKey(topic);
                (_waiting[topic] = new()).TryAdd(call, payloads);
                if (isIdle)
                {
                    Flush(topic);
                }
            }
        }
    }

    /// <summary>Sends a call that cannot be part of a batch, after those that wait.</summary>
    public Task<ImmutableArray<Receipt>> SendAsync(TopicId topic, Func<CallId, Signal.Called> ask)
    {
        lock (_gate)
        {
            if (_closed is { } reason)
            {
                room.Release();
                return Task.FromException<ImmutableArray<Receipt>>(reason);
            }

            Flush(topic);
            return SendAsync(topic, ask, _ => room.Release());
        }
    }

    private void Flush(TopicId topic)
    {
        if (_waiting.GetValueOrDefault(topic) is { } batch)
        {
            _waiting[topic] = null;
            _ = SendAsync(
                topic,
                call => new Signal.Publish(topic, call, batch.Payloads),
                answer => OnAnswer(topic, batch, answer));
        }
    }

    private Task<ImmutableArray<Receipt>> SendAsync(
        TopicId topic, Func<CallId, Signal.Called> ask, Action<Task<ImmutableArray<Receipt>>> ended)
    {
        var (call, answer) = calls.Begin(new MachineId.Topic(topic), ended);
        router.Tell(ask(call));
        return answer;
    }

    /// <summary>What waited behind a batch that failed fails too: it must not overtake.</summary>
    private void OnAnswer(TopicId topic, PublishBatch batch, Task<ImmutableArray<Receipt>> answer)
    {
        lock (_gate)
        {
            if (!answer.IsFaulted && _waiting.GetValueOrDefault(topic) is not null)
            {
                Flush(topic);
            }
            else if (_waiting.Remove(topic, out var unsent) && unsent is not null)
            {
                End(unsent, answer);
            }
        }

        End(batch, answer);
    }

    private void End(PublishBatch batch, Task<ImmutableArray<Receipt>> answer)
    {
        room.Release(batch.Calls);
        batch.End(answer);
    }
}
