using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Messaging.Reading.Selection;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.TestKit.Contracts;

namespace Gossip.TestKit.Tester;

/// <summary>
/// Takes the place of a node's topics. Each joined topic has one unsigned log in a memory
/// store, whose calls have all completed when they return.
/// </summary>
internal sealed class LocalTopics(
    ActorSystem system, DeliveryWatermarks watermarks, TimeProvider time) : ITopicActorHost
{
    private const byte AuthorNumber = 1;

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicName, TestLog> _logs = [];
    private readonly ConcurrentDictionary<(TopicName, PublishKey?), bool> _keys = [];
    private readonly ConcurrentQueue<(TopicName Topic, DeliveredEntry Entry)> _published = [];

    public static Did Author => new TestLog(default, AuthorNumber).Id.Author;

    public MemoryStore Store { get; } = new();

    public TopicId IdOf(TopicName topic) => LogOf(topic).Topic;

    public void Join(TopicName topic)
    {
        lock (_gate)
        {
            var log = new TestLog(topic, AuthorNumber);
            if (_logs.TryAdd(topic, log))
            {
                Store.JoinAsync(new(log.Topic, topic), null, default).GetAwaiter().GetResult();
            }
        }
    }

    public Task JoinAsync(TopicName topic, CancellationToken stop)
    {
        if (topic.IsPublic)
        {
            Join(topic);
        }

        _ = LogOf(topic);
        return Task.CompletedTask;
    }

    public TopicAudience AudienceOf(TopicName topic) => default;

    public MessageSelection? SelectFirstCopies(TopicId topic) => null;

    /// <summary>There is one instance, so its outputs need no ids.</summary>
    public Task<Payload?[]> IdentifyAsync(
        string actor, TopicName topic, IReadOnlyList<ActorOutput> outputs,
        CancellationToken stop) =>
        Task.FromResult<Payload?[]>([.. outputs.Select(output => output.Payload)]);

    public Task<IActorRef> SpawnAsync(
        TopicId topic, Props props, string name, CancellationToken stop) =>
        Task.FromResult(system.ActorOf(props));

    /// <summary>Publishes for the actor. A repeated key publishes nothing.</summary>
    public async Task PublishAsync(
        TopicName topic, ImmutableArray<Payload> payloads, PublishOptions options,
        CancellationToken stop)
    {
        if (options.Key is null || _keys.TryAdd((topic, options.Key), true))
        {
            _published.Enqueue((topic, await AppendAsync(topic, payloads).ConfigureAwait(false)));
        }
    }

    public async Task<DeliveredEntry> AppendAsync(TopicName topic, ImmutableArray<Payload> payloads)
    {
        Entry entry;
        Task commit;
        lock (_gate)
        {
            var log = LogOf(topic);
            entry = log.Add(payloads, time.GetUtcNow().ToUnixTimeMilliseconds());
            var seq = entry.Header.Seq;
            commit = Store.CommitAsync(log.Append(seq, seq, position: seq), 1, default);
            watermarks.Advance(log.Topic, seq);
        }

        await commit.ConfigureAwait(false);
        return new(entry.Header.Seq, entry);
    }

    /// <exception cref="GossipException">message-unreadable.</exception>
    public List<Message<T>> ReadPublished<T>(string? topic, MessageTypes types)
        where T : notnull
    {
        var reader = new MessageReader<T>(types);
        var selected = _published.Where(entry => topic is null || entry.Topic.Value == topic);
        List<Message<T>> messages = [];
        foreach (var (name, entry) in selected)
        {
            for (var index = 0; index < entry.Entry.PayloadCount; index++)
            {
                if (reader.Read(name, entry, index, out var error) is { } message)
                {
                    messages.Add(message);
                }
                else if (error is { Code: GossipErrorCodes.MessageUnreadable })
                {
                    throw error;
                }
            }
        }

        return messages;
    }

    private TestLog LogOf(TopicName topic)
    {
        lock (_gate)
        {
            return _logs.GetValueOrDefault(topic) ?? throw new GossipException(
                "topic-unknown",
                $"The topic '{topic}' is not joined. If the actor's node joins it, add it to "
                + "TopicActorTesterOptions.Topics.");
        }
    }
}
