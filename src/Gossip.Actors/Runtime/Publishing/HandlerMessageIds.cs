using System.Collections.Immutable;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Gives ids to the messages that a consumer group's handler publishes, so that a second run for
/// the same input repeats the ids of the first. Messages are numbered separately for each topic,
/// type, subject and partition key, because a run that reports a success must not be taken for one
/// that reported a failure, nor a message about one item for that about another. Thread-safe.
/// </summary>
internal sealed class HandlerMessageIds : IDisposable
{
    private static readonly AsyncLocal<HandlerMessageIds?> Running = new();

    private readonly GroupId _group;
    private readonly EntryId _entry;
    private readonly int _index;
    private State? _state;
    private volatile bool _hasEnded;

    /// <summary>Applies to the calling asynchronous method, and to all that it calls.</summary>
    public HandlerMessageIds(GroupId group, EntryId entry, int index)
    {
        (_group, _entry, _index) = (group, entry, index);
        Running.Value = this;
    }

    /// <summary>Null outside a handler, and in a task that has outlived its handler.</summary>
    public static HandlerMessageIds? Current =>
        Running.Value is { _hasEnded: false } running ? running : null;

    public void Dispose() => _hasEnded = true;

    public ImmutableArray<Payload> Identify(TopicName topic, ImmutableArray<Payload> payloads)
    {
        var state = LazyInitializer.EnsureInitialized(ref _state, () => new());
        lock (state)
        {
            return [.. payloads.Select(p => MessageIdPublisher.Identify(p, Next(state, topic, p)))];
        }
    }

    /// <summary>
    /// Keeps the ids of a failed publish for its repetition within this run. With new numbers, the
    /// messages after it would get other ids than in a run without that failure.
    /// </summary>
    public void KeepForRetry(TopicName topic, IEnumerable<Payload> identified)
    {
        lock (_state!)
        {
            foreach (var payload in identified)
            {
                var key = KeyOf(topic, payload);
                _state.Failed.TryAdd(key, []);
                _state.Failed[key].Enqueue(payload.HeaderOf(Payload.MessageIdHeader)!);
            }
        }
    }

    private static (TopicName, UInt128) KeyOf(TopicName topic, Payload payload) =>
        (topic, IdentifiedMessage.ContentOf(MessageIdPublisher.Identify(payload, "")));

    private string Next(State state, TopicName topic, Payload payload)
    {
        if (state.Failed.Count > 0 && state.Failed.TryGetValue(KeyOf(topic, payload), out var ids)
            && ids.TryDequeue(out var kept))
        {
            return kept;
        }

        var kind = $"{topic}\n{ContentTypes.Of(payload)}\n"
            + $"{payload.HeaderOf(Payload.SubjectHeader)}\n{payload.HeaderOf(Buckets.KeyHeader)}";
        var number = state.Counts[kind] = state.Counts.GetValueOrDefault(kind) + 1;
        var source = $"{_group.Name}\n{_entry}\n{_index}\n{number}\n{kind}";
        return $"{Hash.Of("gossip/handler-message/1", Encoding.UTF8.GetBytes(source)).Prefix:x32}";
    }

    /// <summary>Made at the first publish, because most handlers publish nothing.</summary>
    private sealed class State
    {
        public Dictionary<string, int> Counts { get; } = [];

        public Dictionary<(TopicName, UInt128), Queue<string>> Failed { get; } = [];
    }
}
