using System.Runtime.ExceptionServices;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Messaging.Publishing;
using Gossip.TestKit.Tester;

namespace Gossip.TestKit;

/// <summary>
/// Runs one topic actor without a node. Messages and state are serialized, and the actor is
/// restarted and replayed, by the same code as in a node. Await each call before the next.
/// </summary>
public sealed class TopicActorTester : IAsyncDisposable
{
    private readonly StandaloneActor _actor;
    private readonly Deadline _deadline = new(Clocks.Default);
    private Func<TopicActor> _create;
    private MessageTypes _messages;

    private TopicActorTester(
        Func<TopicActor> create, MessageTypes messages, TopicActorTesterOptions options) =>
        (_create, _messages, _actor) = (create, messages, new(options));

    /// <summary>
    /// A reference to the actor, valid until <see cref="RestartAsync"/> or
    /// <see cref="CrashAsync"/>.
    /// </summary>
    public IActorRef Actor => _actor.Progress.Actor;

    /// <inheritdoc cref="TestCluster.Timeout"/>
    public TimeSpan Timeout
    {
        get => _deadline.Timeout;
        set => _deadline.Timeout = value;
    }

    /// <summary>Starts an actor on an empty topic. It throws what the constructor throws.</summary>
    /// <param name="create">Creates an instance of the actor at each of its starts.</param>
    /// <param name="messages">The message types of the application.</param>
    /// <param name="options">The topic, the actor system, the clock and logging.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<TopicActorTester> StartAsync(
        Func<TopicActor> create,
        MessageTypes? messages = null,
        TopicActorTesterOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        var tester = new TopicActorTester(create, messages ?? new(), options ?? new());
        try
        {
            await tester.BeginAsync(cancellationToken).ConfigureAwait(false);
            return tester;
        }
        catch (Exception)
        {
            await tester.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Adds a message to the topic, and waits until the actor has handled it and all that it
    /// published to its own topic. If the handler throws, this method throws the same exception,
    /// and the actor is parked until <see cref="ResumeAsync"/> or a restart.
    /// </summary>
    /// <param name="message">A string, bytes, or an object of a registered type.</param>
    /// <param name="headers">The headers of the message.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="GossipException">A node would refuse to publish the message.</exception>
    /// <exception cref="TimeoutException">The handler did not finish.</exception>
    public async Task DeliverAsync<T>(
        T message,
        IReadOnlyDictionary<string, string>? headers = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        var labels = new PublishOptions { Headers = headers };
        var payload = BatchWriter.Serialize(message, typeof(T), labels, _messages, now: default);
        await _actor.AppendAsync(payload).ConfigureAwait(false);
        await SettleAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends a request to the actor, and returns its reply. If the actor throws while it handles
    /// the request, this method throws the same exception.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="GossipException">The actor is parked.</exception>
    /// <exception cref="TimeoutException">The actor did not reply.</exception>
    public Task<TReply> AskAsync<TReply>(
        object request, CancellationToken cancellationToken = default) => _deadline.WaitAsync(
        async limit =>
        {
            var progress = _actor.Progress;
            var (changed, before) = (progress.Changed, progress.Now.Exception);
            var reply = Actor.Ask<TReply>(
                request, System.Threading.Timeout.InfiniteTimeSpan, limit);
            while (await Task.WhenAny(reply, changed).ConfigureAwait(false) != reply)
            {
                changed = progress.Changed;
                if (progress.Now.Exception is { } failure && failure != before)
                {
                    ExceptionDispatchInfo.Throw(failure);
                }
            }

            return await reply.ConfigureAwait(false);
        },
        () => Task.FromResult($"The actor did not reply to {request.GetType().Name}."),
        cancellationToken);

    /// <summary>
    /// Returns the messages that the actor has published since the tester started, in order. As in
    /// a node, a replay does not publish them again.
    /// </summary>
    /// <typeparam name="T">
    /// Selects messages as in <see cref="IGossipSubscriber.SubscribeAsync"/>. Use
    /// <see cref="object"/> for all of them.
    /// </typeparam>
    /// <param name="topic">Selects the messages of one topic; null selects all topics.</param>
    /// <exception cref="GossipException">A message cannot be deserialized.</exception>
    public IReadOnlyList<Message<T>> Published<T>(string? topic = null)
        where T : notnull => _actor.Topics.ReadPublished<T>(topic, _messages);

    /// <summary>
    /// Lets a parked actor try its message again, and waits until it has handled all messages.
    /// </summary>
    /// <param name="skip">Whether to skip the message that failed.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="GossipException">The actor is not parked.</exception>
    public async Task ResumeAsync(bool skip = false, CancellationToken cancellationToken = default)
    {
        await _actor.ResumeAsync(skip, cancellationToken).ConfigureAwait(false);
        await SettleAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Shuts the actor down cleanly, which saves its state, and starts it from that state. To test
    /// an upgrade, pass the new version of the actor and of the message types.
    /// </summary>
    /// <param name="create">Creates the new version; null keeps the current one.</param>
    /// <param name="messages">The new message types; null keeps the current ones.</param>
    /// <param name="allowReplay">
    /// Whether the state may be rebuilt from the first message if it cannot be saved or restored.
    /// A node does that, but only for as long as retention has removed no message.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="InvalidOperationException">
    /// The state was not saved or not restored, and <paramref name="allowReplay"/> is false.
    /// </exception>
    public async Task RestartAsync(
        Func<TopicActor>? create = null,
        MessageTypes? messages = null,
        bool allowReplay = false,
        CancellationToken cancellationToken = default)
    {
        _actor.Log.StateProblem = null;
        await _actor.StopAsync().ConfigureAwait(false);
        (_create, _messages) = (create ?? _create, messages ?? _messages);
        await BeginAsync(cancellationToken).ConfigureAwait(false);
        if (!allowReplay && _actor.Log.StateProblem is { } problem)
        {
            throw new InvalidOperationException(
                $"The actor did not continue from its saved state. {problem.TrimEnd('.')}. If a "
                + "replay is intended, pass allowReplay: true.");
        }
    }

    /// <summary>
    /// Ends the actor without saving its state, as a killed process does, and starts it again. It
    /// then replays the messages since its last snapshot.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task CrashAsync(CancellationToken cancellationToken = default)
    {
        await _actor.KillAsync().ConfigureAwait(false);
        await BeginAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops the actor, and the actor system if the tester created it.</summary>
    public ValueTask DisposeAsync() => _actor.DisposeAsync();

    private async Task BeginAsync(CancellationToken stop)
    {
        await _actor.StartAsync(_create, _messages, stop).ConfigureAwait(false);
        await SettleAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Waits until the actor has handled all messages, or throws why it cannot.</summary>
    private Task SettleAsync(CancellationToken stop) => _deadline.WaitAsync(
        async limit =>
        {
            var progress = _actor.Progress;
            while (true)
            {
                var changed = progress.Changed;
                switch (progress.Now)
                {
                    case { State: TopicActorState.Parked, Exception: { } failure }:
                        ExceptionDispatchInfo.Throw(failure);
                        break;
                    case { State: TopicActorState.Running } when progress.Position >= _actor.End:
                        return;
                }

                await changed.WaitAsync(limit).ConfigureAwait(false);
            }
        },
        () => Task.FromResult(
            $"The actor has finished position {_actor.Progress.Position} of {_actor.End}."
            + (_actor.Progress.Now.Error is { } error ? $" Its last error was {error}" : "")),
        stop);
}
