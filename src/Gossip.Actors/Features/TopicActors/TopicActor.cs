using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Akka.Actor;
using Akka.Dispatch;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Features.TopicActors.Replay;
using Gossip.Actors.Features.TopicActors.State;

namespace Gossip.Actors;

/// <summary>
/// An Akka actor that gets every entry of a topic, once, in causal order. It may have other
/// messages, children and timers, like any actor. After a restart a new instance gets its
/// <c>State</c> back, then the entries after it, in the order in which this node
/// recorded them; without a state, all entries. (Two nodes may have recorded concurrent entries in
/// different orders.) Other messages wait until then. <see cref="ActorBase.Self"/> is this instance
/// and ends with it: give others <see cref="StableSelf"/>. An exception restarts this actor alone,
/// and drops the messages that waited; after three failures on one entry its
/// <see cref="FailurePolicy"/> applies. The topic never waits for it. It is told each
/// <see cref="LogClosure"/>; if that removed entries that it had received, a new instance is
/// replayed without them.
/// </summary>
public abstract class TopicActor : ReceiveActor
{
    private readonly TopicActorContext _context = TopicActorContext.Current
        ?? throw new InvalidOperationException(
            "A topic actor must be created with GossipNode.AttachAsync, not with ActorOf.");

    private IActorState? _state;
    private Action<ReadOnlyMemory<byte>>? _restoreFormer;
    private readonly IStash _early = Context.CreateStash<TopicActorSupervisor>();
    private bool _isCaughtUp;
    private TopicActorOutput? _published;
    private long _position;
    private TopicActorMessage.Entry _current = null!;
    private HashSet<string>? _unknown;
    private int? _index;
    private bool _isLate;

    /// <summary>Message types of this node; your constructor may add some.</summary>
    protected MessageTypes Messages => _context.Messages;

    /// <summary>
    /// Reference that <c>GossipNode.AttachAsync</c> returned: forwards messages to the
    /// current instance.
    /// </summary>
    protected IActorRef StableSelf => _context.StableSelf;

    /// <summary>
    /// Whether this node's actor has handled the current message successfully before, and gets it
    /// again to rebuild its state. Skip side effects then, but still change the state and call
    /// <c>PublishMessage</c>. After a power failure or a restore it can be false for a message that
    /// was handled; it is never true for one that was not.
    /// </summary>
    protected bool IsReplaying { get; private set; }

    /// <summary>The topic that the actor reads.</summary>
    private protected TopicName OwnTopic => _context.Topic;

    /// <summary>The types of messages that the actor can read.</summary>
    private protected virtual IEnumerable<string> ReadableTypes => [];

    /// <summary>Whether saving its state writes nothing, so that it can be done often.</summary>
    internal virtual bool SavesCheaply => true;

    /// <summary>Whether it gets single messages, of which a second copy can be left out.</summary>
    internal virtual bool HidesCopies => false;

    /// <summary>Whether each entry is noted in the actor's <see cref="Bookmark"/>.</summary>
    internal virtual bool IsBookmarked => true;

    /// <summary>Whether it is parked when retention has removed entries that it needs.</summary>
    internal virtual bool NeedsWholePast => true;

    /// <summary>Ties services to the instance that is being created on this thread.</summary>
    internal static void DisposeWithInstance(IAsyncDisposable services) =>
        TopicActorContext.Current!.Own(services);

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
    /// the constructor. The state is stored by member name, so members can be added or removed and
    /// classes renamed. For other changes, give the state a version and an upgrade function.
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
        where TState : notnull => State(save, restore, version: 1, upgrade: null, types);

    /// <summary>Registers a state that has a version. A state without one has version 1.</summary>
    /// <param name="save">Returns the current state; it is written at once.</param>
    /// <param name="restore">
    /// Restores a saved state; if it throws, all entries are replayed.
    /// </param>
    /// <param name="version">The version of the state, from 1.</param>
    /// <param name="upgrade">
    /// Converts a state of a lower version, given that version and the state as JSON. Without it,
    /// or if it throws, such a state is rebuilt by a replay of all entries.
    /// </param>
    /// <param name="types">
    /// Further types that the state may contain, where it declares an interface or a base class.
    /// </param>
    protected void State<TState>(
        Func<TState> save, Action<TState> restore, int version,
        Func<int, JsonElement, TState>? upgrade = null, params Type[] types)
        where TState : notnull
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(version, 1);
        var (system, assembly) = (Context.System, GetType().Assembly);
        _state = new VersionedState(
            typeof(TState),
            () => save(),
            state => restore((TState)state),
            (write, read) => new(system, assembly, new(typeof(TState), types), write, read))
        {
            Version = version,
            Upgrade = upgrade is null ? null : (from, old) => upgrade(from, old),
        };
    }

    /// <summary>
    /// Declares that the actor keeps nothing in memory from one message to the next, for example
    /// because it writes to a database. The node then saves its position, and a restart does not
    /// replay all entries. Call it in the constructor, in place of <c>State</c>.
    /// </summary>
    protected void Stateless() => _state = new NoState();

    /// <summary>
    /// Registers the method that receives the state of an actor that was ported from release
    /// 228347b. Call it in the constructor, together with <c>State</c>.
    /// </summary>
    /// <param name="restore">
    /// Receives the bytes that the actor's <c>Snapshot</c> method returned in that release, before
    /// the first entry. It is not called again after the node has saved the new state. If it
    /// throws, all entries are replayed, or the actor is parked if some of them were removed.
    /// </param>
    protected void FormerState(Action<ReadOnlyMemory<byte>> restore) => _restoreFormer = restore;

    /// <summary>
    /// Publishes to the actor's own topic, once <see cref="OnEntryAsync"/> has succeeded: in as few
    /// entries as possible, and never twice, however often the handled entry is replayed.
    /// </summary>
    protected void Publish(Payload payload) => Publish(_context.Topic, payload);

    /// <summary>As above, to another topic that this node carries.</summary>
    /// <exception cref="GossipException">
    /// topic-unknown, payload-too-large, payloads-too-many: it is not published.
    /// </exception>
    /// <exception cref="InvalidOperationException">Called outside OnEntryAsync.</exception>
    protected void Publish(TopicName topic, Payload payload) => Add(topic, payload, joins: false);

    /// <summary>As above, a message of a listed type (<see cref="Messages"/>).</summary>
    /// <exception cref="GossipException">message-type-unknown, and as above.</exception>
    protected void PublishMessage<T>(TopicName topic, T message)
        where T : notnull => Publish(topic, Messages.Write(message));

    /// <summary>
    /// Publishes a message of a registered type, a string or bytes, once the current entry has been
    /// handled, and never twice. The node joins a public topic if necessary.
    /// </summary>
    /// <exception cref="GossipException">
    /// message-type-unknown, topic-unknown, payload-too-large, payloads-too-many.
    /// </exception>
    [OverloadResolutionPriority(-1)]
    protected void PublishMessage<T>(string topic, T message)
        where T : notnull => Add(TopicText.Parse(topic).Name, Messages.Write(message), joins: true);

    /// <summary>
    /// Stores an event that changes the state for another reason than an entry, and applies it by
    /// <see cref="OnEvent"/>; both are done when the task completes. For messages that are handled
    /// by <c>ReceiveAsync</c>; an entry needs no event, because it is replayed itself.
    /// </summary>
    /// <typeparam name="T">A registered type, <see cref="string"/> or a byte array.</typeparam>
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
                "Do not store an event while handling an entry, because the entry itself is "
                + "replayed. Change the state directly.");
        }

        var payload = Messages.WriteEvent(persisted);
        await _context.PersistAsync(_position, payload).ConfigureAwait(true);
        OnEvent(persisted);
    }

    /// <summary>Handles entries and state first, whatever behaviour is active.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        switch (message)
        {
            case TopicActorMessage.Entry entry:
                _current = entry;
                ActorTaskScheduler.RunTask(() => TakeAsync(entry.Next));
                return true;
            case TopicActorMessage.Event(var payload):
                IsReplaying = true;
                Guard(null, () => OnEvent(Messages.Read(payload)));
                IsReplaying = false;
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
        long position, ImmutableArray<Payload> payloads, Func<int, Task> handle)
    {
        var bookmark = _context.Bookmark;
        for (var i = 0; i < payloads.Length; i++)
        {
            if (_current.Skipped.Contains(new(position, i)))
            {
                continue;
            }

            _index = payloads.Length > 1 ? i : null;
            _isLate = _current.Late.Count > 0 && MessageKinds.IsAny(
                payloads[i], _current.Late, Messages);
            _published!.HasEarlyMessages |= !_isLate;
            IsReplaying = !_isLate && (_published.IsStored || bookmark.HasHandled(position, i));
            if (_index is not null)
            {
                bookmark.EnterMessage(position, i);
            }

            _context.Reader.AdvanceTo(position - 1, i);
            await handle(i).ConfigureAwait(true);
            bookmark.LeaveMessage(position, i);
        }

        (_index, _isLate) = (null, false);
    }

    /// <summary>Notes a skipped message, which a later version may be able to read.</summary>
    private protected void NoteSkipped(Payload payload)
    {
        if (MessageKinds.IfUnknown(payload, Messages) is { } type)
        {
            (_unknown ??= new(StringComparer.Ordinal)).Add(type);
        }
    }

    private void Add(TopicName topic, Payload payload, bool joins) =>
        (_published ?? throw new InvalidOperationException(
            "A topic actor can publish only while it handles a message of its topic."))
        .Add(topic, payload, joins, _index, _isLate);

    private void Begin(TopicActorMessage.Begin begin)
    {
        var refusal = begin.Former is { } former ? RestoreFormer(former)
            : begin.State is not { } saved ? null
            : _state is null ? "it no longer keeps state"
            : _state.Restore(saved);
        var types = ReadableTypes.ToImmutableSortedSet(StringComparer.Ordinal);
        _context.Bookmark.Begin(
            Bookmark.Fingerprint($"{GetType().Module.ModuleVersionId}"),
            Bookmark.Fingerprint(string.Join(' ', types)), begin.Position, begin.Id);
        _context.Application?.Begin(types);
        _position = begin.Position;
        _context.Feed.Tell(new TopicActorMessage.Begun(_state is not null, refusal, NeedsWholePast)
        {
            SavesCheaply = SavesCheaply,
            HidesCopies = HidesCopies,
            Types = types,
        });
    }

    /// <summary>Returns why the state cannot be restored, or null.</summary>
    private string? RestoreFormer(ReadOnlyMemory<byte> bytes) =>
        _state is not null && _restoreFormer is { } restore
            ? ActorState.FailureOf(() => restore(bytes))
            : "to receive it, the actor's constructor must call both State(save, restore) and "
                + "FormerState(restore)";

    private async Task TakeAsync(DeliveredEntry entry)
    {
        var bookmark = IsBookmarked ? _context.Bookmark : null;
        bookmark?.Enter(entry);
        var application = IsBookmarked ? _context.Application : null;
        var unread = application?.FindUnreadAt(entry.Position);
        if (unread is [_, ..])
        {
            _current = _current with { Late = [.. _current.Late.Union(unread)] };
        }

        IsReplaying = unread is not null || bookmark?.HasHandled(entry.Position, null) is true;
        var output =
            new TopicActorOutput(_context, entry, IsReplaying) { IsStored = unread is not null };
        (_published, _unknown) = (output, null);

        // An actor that replays its past handles what was traced long ago.
        using var span = _isCaughtUp && MessageTracing.IsOn
            ? MessageTracing.StartProcess(
                _context.Topic.Value, entry.Payloads, MessageOrigin.IdOf(entry.Entry.Id, 0))
            : null;
        try
        {
            await OnEntryAsync(entry, _context.Stopping).ConfigureAwait(true);
            _published = null;
            if (!output.IsEmpty)
            {
                bookmark?.AwaitNode();
                await output.PublishAsync(_current.Late).ConfigureAwait(true);
            }

            _position = entry.Position;
            application?.Advance(entry.Position);
        }
        catch (Exception e) when (e is not OperationCanceledException
            || !_context.Stopping.IsCancellationRequested)
        {
            MessageTracing.Fail(span, e);

            // With a seat, only the output of a newly readable message can fail in a replay.
            var hasSucceeded = application?.HasSucceededAt(entry.Position) is true;
            throw new TopicActorFault(entry.Position, e)
            {
                Entry = entry,
                Index = _index,
                WasReplaying = !_isLate && (bookmark?.HasHandled(entry.Position, _index) is true
                    || (hasSucceeded && _published is not null)),
                Messages = _index is null ? entry.Entry.PayloadCount : 1,
            };
        }
        finally
        {
            IsReplaying = false;
            bookmark?.Leave(entry, _position == entry.Position, _unknown is not null);
        }

        _context.Feed.Tell(
            new TopicActorMessage.Taken(entry.Position, _unknown?.ToArray() ?? []));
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
}
