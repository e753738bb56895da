using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Dispatch;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;

namespace Gossip.Actors;

/// <summary>
/// An Akka actor that gets every entry of a topic, once, in causal order. It may have other
/// messages, children and timers, like any actor. After a restart a new instance gets its
/// <see cref="State{TState}"/> back, then the entries after it, in the order in which this node
/// recorded them; without a state, all entries. (Two nodes may have recorded concurrent entries in
/// different orders.) Other messages wait until then. <see cref="ActorBase.Self"/> is this instance
/// and ends with it: give others <see cref="StableSelf"/>. An exception restarts this actor alone,
/// and drops the messages that waited; three failures on one entry park it until a person resumes
/// it. The topic never waits for it. It is told each <see cref="LogClosure"/>; if that removed
/// entries that it had received, a new instance is replayed without them.
/// </summary>
public abstract class TopicActor : ReceiveActor
{
    private readonly TopicActorContext _context = TopicActorContext.Current
        ?? throw new InvalidOperationException(
            "A topic actor is made by GossipNode.AttachAsync, not by ActorOf.");

    private ActorState? _state;
    private Action<ReadOnlyMemory<byte>>? _restoreFormer;
    private readonly IStash _early = Context.CreateStash<TopicActorSupervisor>();
    private bool _isCaughtUp;
    private List<(TopicName Topic, Payload Payload)>? _published;
    private long _position;
    private ImmutableHashSet<MessagePosition> _skipped = [];
    private int? _index;

    /// <summary>Message types of this node; your constructor may add some.</summary>
    protected MessageTypes Messages => _context.Messages;

    /// <summary>
    /// Reference that <see cref="GossipNode.AttachAsync"/> returned: forwards messages to the
    /// current instance.
    /// </summary>
    protected IActorRef StableSelf => _context.StableSelf;

    /// <summary>Whether it is parked when retention has removed entries that it needs.</summary>
    internal virtual bool NeedsWholePast => true;

    /// <summary>
    /// Handles the next entry, whose payloads are in <c>entry.Payloads</c>. No other message is
    /// handled until the task ends. Await long operations: blocking takes a thread from the whole
    /// process.
    /// </summary>
    protected abstract Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop);

    /// <summary>
    /// Applies an event of <see cref="PersistAsync{T}"/> to the state, and must do nothing else: in
    /// a replay it is called again, between the same two entries.
    /// </summary>
    protected virtual void OnEvent(object persisted)
    {
    }

    /// <summary>
    /// Registers the state that is saved, so that a restart need not replay all entries. Call it in
    /// the constructor. Hyperion serializes the state, which may hold whatever its type declares.
    /// A snapshot is not used after a member of these types was renamed, removed, added or retyped:
    /// the actor is then replayed, or parked if entries were removed.
    /// </summary>
    /// <param name="save">Returns the current state; it is written at once.</param>
    /// <param name="restore">
    /// Restores a saved state; if it throws, all entries are replayed.
    /// </param>
    /// <param name="types">
    /// Further types that the state may contain, where it declares an interface or a base class.
    /// </param>
    protected void State<TState>(
        Func<TState> save, Action<TState> restore, params Type[] types)
        where TState : notnull =>
        _state = new(
            Context.System,
            GetType().Assembly,
            new(typeof(TState), types),
            () => save(),
            state => restore((TState)state));

    /// <summary>
    /// Registers the method that receives the state of an actor that was ported from release
    /// 228347b. Call it in the constructor, together with <see cref="State{TState}"/>.
    /// </summary>
    /// <param name="restore">
    /// Receives the bytes that the actor's <c>Snapshot</c> method returned in that release, before
    /// the first entry. It is not called again after the node has saved the new state. If it
    /// throws, all entries are replayed, or the actor is parked if some of them were removed.
    /// </param>
    protected void FormerState(Action<ReadOnlyMemory<byte>> restore) => _restoreFormer = restore;

    /// <summary>
    /// Publishes to the actor's own topic, once <see cref="OnEntryAsync"/> has succeeded: all
    /// payloads of one entry together, and never twice, however often that entry is replayed.
    /// </summary>
    protected void Publish(Payload payload) => Publish(_context.Topic, payload);

    /// <summary>As above, to another topic that this node carries.</summary>
    /// <exception cref="GossipException">
    /// topic-unknown, payload-too-large, payloads-too-many: it is not published.
    /// </exception>
    /// <exception cref="InvalidOperationException">Called outside OnEntryAsync.</exception>
    protected void Publish(TopicName topic, Payload payload)
    {
        var published = _published ?? throw new InvalidOperationException(
            "A topic actor publishes in OnEntryAsync, before its task ends.");
        _context.Check(topic, [.. PayloadsOf(topic, published), payload]);
        published.Add((topic, payload));
    }

    /// <summary>As above, a message of a listed type (<see cref="Messages"/>).</summary>
    /// <exception cref="GossipException">message-type-unknown, and as above.</exception>
    protected void PublishMessage<T>(TopicName topic, T message)
        where T : notnull => Publish(topic, Messages.Write(message));

    /// <summary>
    /// Stores an event that changes the state for another reason than an entry, and applies it by
    /// <see cref="OnEvent"/>; both are done when the task completes. For messages that are handled
    /// by <c>ReceiveAsync</c>; an entry needs no event, because it is replayed itself.
    /// </summary>
    /// <exception cref="GossipException">
    /// message-type-unknown; actor-event: it cannot be written now, and the actor restarts.
    /// </exception>
    /// <exception cref="InvalidOperationException">Called in OnEntryAsync.</exception>
    protected async Task PersistAsync<T>(T persisted)
        where T : notnull
    {
        if (_published is not null)
        {
            throw new InvalidOperationException(
                "An entry needs no event: it is replayed itself. Change the state.");
        }

        await _context.PersistAsync(_position, Messages.Write(persisted)).ConfigureAwait(true);
        OnEvent(persisted);
    }

    /// <summary>Handles entries and state first, whatever behaviour is active.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message)
        {
            case TopicActorMessage.Entry(var entry, var skipped):
                _skipped = skipped;
                ActorTaskScheduler.RunTask(() => TakeAsync(entry));
                return true;
            case TopicActorMessage.Event(var payload):
                Guard(null, () => OnEvent(Messages.Read(payload)));
                return true;
            case TopicActorMessage.Begin begin:
                Begin(begin);
                return true;
            case TopicActorMessage.Save save:
                _context.Save(save, _state!);
                return true;
            case TopicActorMessage.CaughtUp:
                _isCaughtUp = true;
                _early.UnstashAll();
                return true;
            case var _ when !_isCaughtUp:
                // Messages of its own timers and children may arrive before its state is restored.
                _early.Stash();
                return true;
            default:
                return base.AroundReceive(receive, message);
        }
    }

    /// <summary>
    /// Handles the payloads of an entry one by one, so that one that fails can be skipped alone.
    /// </summary>
    private protected async Task ForEachMessageAsync(
        DeliveredEntry entry, Func<Payload, Task> handle)
    {
        var payloads = entry.Payloads;
        for (var i = 0; i < payloads.Length; i++)
        {
            if (!_skipped.Contains(new(entry.Position, i)))
            {
                _index = payloads.Length > 1 ? i : null;
                await handle(payloads[i]).ConfigureAwait(true);
            }
        }

        _index = null;
    }

    private void Begin(TopicActorMessage.Begin begin)
    {
        if (TopicActorClass.RefusalOf(GetType()) is { } outdated)
        {
            throw new TopicActorFault(null, new NotSupportedException(outdated));
        }

        string? refusal = null;
        if (begin.State is { } bytes)
        {
            refusal = begin.IsFormer ? RestoreFormer(bytes)
                : _state is null ? "it keeps no state any more"
                : _state.Restore(bytes.ToArray(), begin.Shape);
        }

        _position = begin.Position;
        _context.Feed.Tell(
            new TopicActorMessage.Begun(_state is not null, refusal, NeedsWholePast));
    }

    /// <summary>Returns why the state cannot be restored, or null.</summary>
    private string? RestoreFormer(ReadOnlyMemory<byte> bytes) =>
        _state is not null && _restoreFormer is { } restore
            ? ActorState.FailureOf(() => restore(bytes))
            : "to receive it, the actor's constructor must call both State(save, restore) and "
                + "FormerState(restore)";

    private async Task TakeAsync(DeliveredEntry entry)
    {
        _published = [];

        // An actor that replays its past handles what was traced long ago.
        using var span = _isCaughtUp && MessageTracing.IsOn
            ? MessageTracing.StartProcess(_context.Topic, entry.Payloads)
            : null;
        try
        {
            await OnEntryAsync(entry, _context.Stopping).ConfigureAwait(true);
            var published = _published;
            _published = null;
            foreach (var topic in published.Select(p => p.Topic).Distinct())
            {
                await _context.PublishAsync(topic, PayloadsOf(topic, published), entry.Entry.Id)
                    .ConfigureAwait(true);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException
            || !_context.Stopping.IsCancellationRequested)
        {
            span?.SetStatus(ActivityStatusCode.Error, e.Message);
            throw new TopicActorFault(entry.Position, e)
            {
                Index = _index,
                Messages = _index is null ? entry.Entry.PayloadCount : 1,
            };
        }

        _position = entry.Position;
        _context.Feed.Tell(new TopicActorMessage.Taken(entry.Position));
    }

    private static void Guard(long? position, Action call)
    {
        try
        {
            call();
        }
        catch (Exception e)
        {
            throw new TopicActorFault(position, e);
        }
    }

    private static ImmutableArray<Payload> PayloadsOf(
        TopicName topic, List<(TopicName Topic, Payload Payload)> published) =>
        [.. published.Where(p => p.Topic == topic).Select(p => p.Payload)];
}
