using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors;

/// <summary>
/// Sends an ordinary actor the messages or entries of a topic, in this node's order of delivery.
/// The next one follows when the actor has answered with <see cref="Ack"/>, so its mailbox holds
/// one, however far it is behind. The feed ends with the actor, and at a shutdown. If the store
/// fails, it tries again. It logs an error and ends after any other failure, such as a position
/// that the node refuses after a restore; watch the feed to notice that.
/// </summary>
public sealed class TopicFeed : ReceiveActor
{
    /// <summary>The pause after a failure that can pass, so that the log stays readable.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly Source _source;
    private readonly ReaderProgress _progress;
    private readonly IActorRef _reader;
    private readonly IActorRef? _node;
    private TaskCompletionSource? _answer;
    private ICancelable? _retry;

    /// <summary>Called by Akka; use <see cref="Attach"/>.</summary>
    public TopicFeed(GossipNode node, TopicName topic, IActorRef reader, long after)
        : this(node, reader, null, async (send, progress, stop) =>
        {
            await foreach (var entry in
                node.FollowAsync(topic, new(after, 0), progress, stop).ConfigureAwait(false))
            {
                await send(entry).ConfigureAwait(false);
                after = entry.Position;
            }
        })
    {
    }

    private TopicFeed(GossipNode? node, IActorRef reader, string? subscription, Source source)
    {
        (_node, _reader, _source) = (node?.Supervisor, reader, source);
        _progress = subscription is null
            ? new(ReaderKind.Feed, reader.Path.ToStringWithoutAddress())
            : new(ReaderKind.Subscription with { Remedy = ReaderKind.Feed.Remedy }, subscription);
        Receive<Delivery>(delivery =>
        {
            _answer = delivery.Answer;
            _reader.Tell(delivery.Item, Self);
        });
        Receive<Ack>(_ => _answer?.TrySetResult());
        Receive<Retry>(_ => Run());
        Receive<Ended>(_ => Context.Stop(Self));
        Receive<Failed>(failed => Fail(failed.Cause));
        Receive<Terminated>(_ => Context.Stop(Self));
    }

    /// <summary>
    /// Reads the topic and awaits <paramref name="send"/> for each item. Called again after a
    /// failure, it continues after the last item that was answered.
    /// </summary>
    private delegate Task Source(
        Func<object, Task> send, ReaderProgress progress, CancellationToken stop);

    /// <summary>
    /// Requests the next message or entry. In a durable subscription, it also acknowledges the
    /// current message.
    /// </summary>
    public sealed class Ack
    {
        public static readonly Ack Instance = new();

        private Ack()
        {
        }
    }

    /// <summary>
    /// Starts a feed of each <see cref="DeliveredEntry"/> after a position; 0 is before the first
    /// entry. The actor stores its own position, like its state.
    /// </summary>
    /// <returns>The feed. It sends the entries, and expects the answers.</returns>
    public static IActorRef Attach(
        IActorRefFactory actors, GossipNode node, TopicName topic, IActorRef reader, long after) =>
        actors.ActorOf(Props.Create(() => new TopicFeed(node, topic, reader, after)));

    /// <summary>Starts a feed that sends an actor each <see cref="Message{T}"/>.</summary>
    /// <typeparam name="T">As in <see cref="IGossipSubscriber.SubscribeAsync{T}"/>.</typeparam>
    /// <param name="actors">The parent of the feed: an actor system or an actor's context.</param>
    /// <param name="subscriber">The node, or the injected subscriber.</param>
    /// <param name="topic">Name of the topic. A public topic is joined on first use.</param>
    /// <param name="reader">The actor, which must be in this process.</param>
    /// <param name="options">Where to start, and the name of a durable subscription.</param>
    /// <returns>The feed. It sends the messages, and expects the answers.</returns>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    public static IActorRef Attach<T>(
        IActorRefFactory actors,
        IGossipSubscriber subscriber,
        string topic,
        IActorRef reader,
        SubscribeOptions? options = null)
        where T : notnull
    {
        TopicText.Validate(topic);
        var next = options ?? new();
        next = next with { OnUnreadable = next.ActionAtUnreadable };
        if (next.Start is StartAt.Next or StartAt.BeforeEnd)
        {
            // Otherwise a retry would start at a later "now", and skip the messages in between.
            next = next with { OnStarted = start => next = next with { Start = start } };
        }

        Message<T>? answered = null;
        Message<T>? last = null;
        return actors.ActorOf(Props.CreateBy(
            new Producer(() => new(subscriber as GossipNode, reader, next.Name, ReadAsync))));

        async Task ReadAsync(
            Func<object, Task> send, ReaderProgress progress, CancellationToken stop)
        {
            // If the acknowledgement has failed, the subscription would repeat the message.
            await AcknowledgeAsync().ConfigureAwait(false);
            if (last is not null)
            {
                // A cursor or a time may also cover messages after the last position.
                var start = next.Start is StartAt.AfterCursor or StartAt.AtTime
                    ? StartAt.After(last.Cursor)
                    : StartAt.After(last.Position);
                next = next with { Start = start };
            }

            next = next with { Progress = progress };
            await foreach (var message in
                subscriber.SubscribeAsync<T>(topic, next, stop).ConfigureAwait(false))
            {
                await send(message).ConfigureAwait(false);
                answered = last = message;
                await AcknowledgeAsync().ConfigureAwait(false);
            }
        }

        async Task AcknowledgeAsync()
        {
            if (answered is not null)
            {
                // The actor has handled the message, even if it has stopped since.
                await answered.AcknowledgeAsync(CancellationToken.None).ConfigureAwait(false);
                answered = null;
            }
        }
    }

    protected override void PreStart()
    {
        Context.Watch(_reader);
        if (_node is not null)
        {
            Context.Watch(_node);
        }

        Run();
    }

    protected override void PostStop()
    {
        _progress.Dispose();
        _retry?.Cancel();
        _stop.Cancel();
        _stop.Dispose();
    }

    private void Run()
    {
        var (self, stop) = (Self, _stop.Token);
        Task.Run(() => _source(SendAsync, _progress, stop), stop)
            .PipeTo(self, success: () => new Ended(), failure: cause => new Failed(cause));

        Task SendAsync(object item)
        {
            var answer = new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously);
            self.Tell(new Delivery(item, answer), ActorRefs.NoSender);
            return answer.Task.WaitAsync(stop);
        }
    }

    private void Fail(Exception cause)
    {
        switch (cause)
        {
            case GossipException { Code: GossipErrorCodes.Stopped }:
            case OperationCanceledException { InnerException: GossipException }:
                break;
            case GossipException { Code: var code }
                when code == GossipErrorCodes.TopicUnknown
                    || code.StartsWith("store-", StringComparison.Ordinal):
                Context.GetLogger().Warning("The feed will try again: {0}", cause.Message);
                _retry = Context.System.Scheduler
                    .ScheduleTellOnceCancelable(RetryDelay, Self, new Retry(), Self);
                return;
            case GossipException:
                Context.GetLogger().Error("The feed has ended: {0}", cause.Message);
                break;
            default:
                Context.GetLogger().Error(cause, "The feed has ended: {0}", cause.Message);
                break;
        }

        Context.Stop(Self);
    }

    private sealed record Delivery(object Item, TaskCompletionSource Answer)
        : IDeadLetterSuppression;

    private sealed record Failed(Exception Cause) : IDeadLetterSuppression;

    private sealed class Ended : IDeadLetterSuppression;

    private sealed class Retry : IDeadLetterSuppression;

    /// <summary>Lets Akka use the private constructor.</summary>
    private sealed class Producer(Func<TopicFeed> create) : IIndirectActorProducer
    {
        public Type ActorType => typeof(TopicFeed);

        public ActorBase Produce() => create();

        public void Release(ActorBase actor)
        {
        }
    }
}
