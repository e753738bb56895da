using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Decides what a client is sent next, and how far its cursor may move. Like everything in this
/// folder, it has no I/O, clock or lock.
/// </summary>
/// <param name="subscriptions">The subscriptions with which the connection begins.</param>
/// <param name="rights">What the client may receive.</param>
/// <param name="start">The place before the first message that the client may lack.</param>
/// <param name="isAheadOfNode">
/// Whether the session's cursors or its offline queue cover messages that the node lacks.
/// </param>
internal sealed class Session(
    SubscriptionList subscriptions, ClientRights rights, TopicPlace start,
    bool isAheadOfNode = false)
{
    /// <summary>Beyond this number, every name counts as one of <see cref="_sentNames"/>.</summary>
    public const int SentNamesMax = 1024;

    private readonly TopicPlace _start = start;
    private readonly Queue<Outbound> _ready = new();
    private readonly Queue<Outbound> _shared = new();
    private readonly RetainedQueue _retained = new(subscriptions.All);
    private readonly CorrectionQueue _corrections = new(subscriptions);

    /// <summary>
    /// The names of the values that a resumed session has sent or queued. Its stored cursor can
    /// cover a newer value that comes later, and which the client must then get again.
    /// </summary>
    private readonly HashSet<string> _sentNames = [];

    /// <summary>The messages of the memory topic, which never hold the cursor back.</summary>
    private MessageQueue? _fromMemory;

    private MessagePosition _connectedAt;
    private OutboundWindow _window = new();

    /// <summary>Covers what earlier connections have sent beyond the session's cursor.</summary>
    private ResolvedStart? _sent;

    public SubscriptionList Subscriptions => subscriptions;

    public SessionFeed Feed { get; private set; } = new(start, isAheadOfNode);

    public InboundExchanges Inbound { get; private set; } = new();

    /// <summary>Holds all messages back, so that a SUBACK precedes them.</summary>
    public bool IsPaused { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>
    /// Whether records keep the starts that the cursor has passed. A merge needs them to see that
    /// a subscription is younger than the same one at another node.
    /// </summary>
    public bool KeepsStarts { get; init; }

    /// <summary>The names whose sent values may be outdated, because the node lags.</summary>
    public ImmutableArray<string> DoubtedNames => isAheadOfNode ? [.. _sentNames] : [];

    /// <summary>Whether this connection may have sent a retained message.</summary>
    public bool HasSentValues { get; private set; }

    /// <summary>The number of exchanges that the client has finished.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The size of the messages that wait for the client, and not for a pass.</summary>
    public int WaitingBytes => Feed.QueuedBytes + _window.Bytes + (_fromMemory?.Bytes ?? 0);

    public WaitingCount Waiting => new(
        Feed.Messages.Count() + _ready.Count + _shared.Count + _window.Messages.Count,
        Feed.GapStart is not null && subscriptions.Count > 0);

    /// <summary>The queued and unacknowledged messages, with their sizes in bytes.</summary>
    public IEnumerable<(Publication Message, int Size)> Backlog =>
        Feed.Messages.Concat(_fromMemory?.Messages ?? [])
            .Select(queued => (queued.Content, queued.Size))
            .Concat(_window.Messages.Select(sent => (sent.Message, sent.Size)));

    /// <summary>The retained messages to read now, or null.</summary>
    public RetainedScan? PendingScan => _retained.ToRead;

    /// <summary>Whether <see cref="Next"/> will have a message merely because time has passed.
    /// </summary>
    public bool HasWaitingCorrections => _corrections.IsWaiting;

    /// <summary>The names whose current value a later connection has to send.</summary>
    public ImmutableArray<string> CorrectionsToStore =>
    [
        .. Unconfirmed.Concat(_ready)
            .Where(m => m.IsCorrection || m.Inherited?.ValueName is not null)
            .Select(m => m.Message.Name).Union(_corrections.Names),
    ];

    /// <summary>Whether the client may lack a value from before <see cref="Progress"/>.</summary>
    public bool OwesValues => _retained.Current is not null || _corrections.Names.Any()
        || _window.Messages.Any(sent => sent is { Source: null, Message.IsRetained: true });

    /// <summary>After the connection, the unfinished exchanges repeat these messages.</summary>
    private IEnumerable<Outbound> Unconfirmed => IsClosed ? [] : _window.Messages;

    /// <summary>
    /// Whether retained messages come next. They follow the messages from before their scan and
    /// precede all others, so that no older value comes after a newer one.
    /// </summary>
    private bool IsRetainedDue => _retained.Current is { } scan
        && (Feed.First?.After ?? Feed.GapStart)?.IsAfter(scan.Place ?? _connectedAt) != false;

    /// <summary>Begins the connection.</summary>
    /// <returns>The ids that the client may still hold, for which to send PUBREL first.</returns>
    public ushort[] Open(int receiveMaximum, UnfinishedExchanges? unfinished)
    {
        if (unfinished is not null)
        {
            Inbound = unfinished.Inbound;
            _window = unfinished.Outbound;
            _sent = unfinished.Sent.Stored;
        }

        _window.Open(receiveMaximum);
        HasSentValues = _window.HasRepeats;
        return [.. unfinished?.Doubted ?? []];
    }

    /// <inheritdoc cref="SessionFeed.Follow"/>
    public void Follow(TopicPlace live)
    {
        _connectedAt = live.Next;
        subscriptions.RestartQos0At(live);
        Feed = subscriptions.WantsStored ? Feed : new(live);
        Feed.Follow(live);
    }

    /// <summary>Ends the connection, and gives shared messages back to their groups.</summary>
    public UnfinishedExchanges Close(TopicPlace live)
    {
        var doubted = _window.Messages
            .Where(message => message is { Settle: not null, Fields.Qos: 2, IsReceived: false })
            .Select(message => message.Fields.PacketId).ToImmutableArray();

        // A correction must not hold the cursor before its source, which has been sent.
        AddCorrections([.. _ready.Where(m => m.IsCorrection).Select(m => m.Message)]);
        var sent = EarliestOf(_ready.Where(m => !m.IsCorrection), Feed.Progress(live));
        foreach (var message in _window.Messages.Concat(_ready).Concat(_shared).ToArray())
        {
            message.Settle?.Invoke(message.IsReceived);
            if (message is { Settle: not null, IsReceived: false })
            {
                _window.Remove(message);
            }
        }

        IsClosed = true;
        Feed = new(sent);
        _ready.Clear();
        _shared.Clear();
        _fromMemory = null;
        return new(Inbound, _window, sent) { Doubted = doubted, DoubtedNames = DoubtedNames };
    }

    /// <summary>The QoS 2 ids that earlier connections began, and that are still open.</summary>
    public IEnumerable<ushort> InheritedIds => _window.Messages
        .Where(message => message is { Inherited: not null, Fields.Qos: 2 })
        .Select(message => message.Fields.PacketId);

    /// <summary>Returns the place before the first message that the client may lack.</summary>
    /// <param name="live">A place up to which the live reader has offered all messages.</param>
    public TopicPlace Progress(TopicPlace live) =>
        TopicPlace.Later(_start, EarliestOf(_window.Messages.Concat(_ready), Feed.Progress(live)));

    /// <summary>Returns the subscriptions with what a later connection must know of them.</summary>
    public ImmutableArray<ClientSubscription> SubscriptionsToStore(
        TopicPlace live, IEnumerable<string>? filters = null)
    {
        var chosen = filters?.Select(subscriptions.Find).OfType<ClientSubscription>()
            .ToImmutableArray() ?? subscriptions.All;
        var progress = Progress(live);
        var rests = _retained.FindRests(Unconfirmed);
        return ImmutableArray.CreateRange(chosen, subscription => subscription with
        {
            Start = KeepsStarts || subscription.Start?.IsPassedBy(progress) == false
                ? subscription.Start
                : null,
            RetainedAfter = rests.GetValueOrDefault(subscription.Filter),
        });
    }

    public void Subscribe(ClientSubscription subscription, bool wantsRetained)
    {
        subscriptions.Set(subscription);
        if (wantsRetained)
        {
            _retained.Begin(new(subscription) { Place = subscription.Since });
        }
    }

    public void Unsubscribe(string filter)
    {
        subscriptions.Remove(filter);
        _retained.Cancel(filter);
    }

    /// <inheritdoc cref="RetainedQueue.Add"/>
    public void AddRetained(RetainedScan scan, IEnumerable<Publication> page, string? last) =>
        _retained.Add(
            scan, page.Where(m => subscriptions.WantsRetained(scan.Subscription, m)), last);

    /// <summary>Adds the current values that an earlier connection did not get to send.</summary>
    /// <remarks>They count as sent, because this node's current value can be outdated.</remarks>
    public void AddCorrections(List<Publication> values)
    {
        foreach (var value in values)
        {
            _corrections.Add(value, now: null);
            AddSentName(value.Name);
        }
    }

    public void AddShared(string filter, Publication message, Action<bool> settle)
    {
        if (!IsClosed && subscriptions.Find(filter) is { } subscription)
        {
            var fields = SubscriptionList.Apply(subscription, message);
            _shared.Enqueue(new(message, fields) { Settle = settle });
        }
        else
        {
            settle(false);
        }
    }

    /// <summary>Queues a message of the memory topic, or drops it if there is no room.</summary>
    public SessionFeed.Outcome OfferFromMemory(PlacedMessage message)
    {
        _fromMemory ??= new();
        if (_fromMemory.IsFull)
        {
            return SessionFeed.Outcome.Overflow;
        }

        var wasEmpty = _fromMemory.First is null;
        _fromMemory.Enqueue(message);
        return wasEmpty ? SessionFeed.Outcome.Ready : SessionFeed.Outcome.None;
    }

    /// <summary>Returns the next message to send, or null if there is none or no room.</summary>
    public Outbound? Next(DateTimeOffset now)
    {
        if (IsPaused || IsClosed)
        {
            return null;
        }

        if (_window.HasRepeats)
        {
            return _window.NextRepeat();
        }

        while (FindQueue(now) is var queue && queue.TryPeek(out var next))
        {
            var isWanted = !IsForbidden(next) && !(next.Message.ExpiresAt <= now);
            if (isWanted && next.Fields.Qos > 0)
            {
                return _window.TryAdd(next) ? Dequeue(queue) : null;
            }

            Dequeue(queue);
            next.Settle?.Invoke(true);
            if (isWanted)
            {
                return next;
            }
        }

        return null;
    }

    /// <summary>Applies PUBACK, PUBREC, PUBREL or PUBCOMP, and returns the answer to it.</summary>
    public MqttPacket? Advance(MqttPacketWithIdentifier step)
    {
        var id = step.PacketIdentifier;
        switch (step, _window.Find(id))
        {
            // A PUBCOMP before PUBREC answers a PUBREL from Open, and does not count.
            case (MqttPubCompPacket, { IsReceived: true }):
            case (MqttPubRecPacket { ReasonCode: >= MqttPubRecReasonCode.UnspecifiedError }, _):
                Finish(id);
                return null;
            case (MqttPubAckPacket, _):
                HandlePubAck(id);
                return null;
            case (MqttPubRecPacket, var message):
                message?.IsReceived = message.Fields.Qos == 2;
                return new MqttPubRelPacket { PacketIdentifier = id };
            case (MqttPubRelPacket, _):
                // An unknown id is no error, because the exchange may have begun at another node.
                Inbound.End(id);
                return new MqttPubCompPacket { PacketIdentifier = id };
            default:
                return null;
        }
    }

    public void HandlePubAck(ushort id)
    {
        if (_window.Find(id) is { Fields.Qos: 1 } message)
        {
            Finish(message);
        }
    }

    /// <summary>Ends an exchange, also one whose message the client cannot accept.</summary>
    public void Finish(ushort id)
    {
        if (_window.Find(id) is { } message)
        {
            Finish(message);
        }
    }

    private static TopicPlace EarliestOf(IEnumerable<Outbound> messages, TopicPlace otherwise) =>
        messages.Select(message => message.Source?.Before).Aggregate(otherwise, TopicPlace.Earlier);

    private void Finish(Outbound message)
    {
        _window.Remove(message);
        message.Settle?.Invoke(true);
        Acknowledged++;
    }

    private bool IsForbidden(Outbound message) => !rights.Allows(message.Message.Name);

    /// <summary>Returns the queue whose turn it is. It is empty if the client has to wait.
    /// </summary>
    private Queue<Outbound> FindQueue(DateTimeOffset now)
    {
        if (_ready.Count == 0 && !IsRetainedDue)
        {
            Refill(now);
        }

        return _corrections.Ready.Count > 0 ? _corrections.Ready
            : _ready.Count == 0 && IsRetainedDue ? _retained.Ready
            : _ready;
    }

    private void Refill(DateTimeOffset now)
    {
        _corrections.ReleaseDue(now, isIdle: false);
        while (_ready.Count + _corrections.Ready.Count == 0 && !IsRetainedDue
            && Feed.Dequeue() is { } placed)
        {
            Prepare(placed, now);
        }

        if (_ready.Count == 0 && Feed is { First: null, GapStart: null } && !IsRetainedDue)
        {
            _corrections.ReleaseDue(now, isIdle: true);
        }

        if (_shared.TryDequeue(out var shared))
        {
            _ready.Enqueue(shared);
        }

        PrepareFromMemory();
    }

    private void PrepareFromMemory()
    {
        while (_fromMemory?.Dequeue() is { } placed)
        {
            if (subscriptions.Match(placed.Content, placed) is { } fields)
            {
                _ready.Enqueue(new(placed.Content, fields));
                return;
            }
        }
    }

    private Outbound Dequeue(Queue<Outbound> queue)
    {
        var message = queue.Dequeue();
        HasSentValues |= message.Message.IsRetained;
        if (message.Scan is not null)
        {
            _corrections.Cancel(message.Message.Name);
            AddSentName(message.Message.Name);

            // A scan with QoS 0 has no acknowledgements, but its end must be saved too.
            Acknowledged += message.Fields.Qos == 0 && _retained.Current is null ? 1 : 0;
        }

        return message;
    }

    private void Prepare(PlacedMessage placed, DateTimeOffset now)
    {
        var content = placed.Content;
        var wasQueued = !placed.After.IsOfCopy && _start.Shortcut?.Covers(placed) == true;
        if (wasQueued || WasSentEarlier(placed.After.Last!))
        {
            // The client got this value at another node, and may have got an older one since.
            if (content.IsRetained && placed is { Correction: null, LaterValue: null }
                && HasSent(content.Name))
            {
                Correct(placed.SkippedValue ?? content, placed, now);
            }

            return;
        }

        if (subscriptions.Match(content, placed) is { } fields)
        {
            NoteSending(content, placed.IsLive);
            _ready.Enqueue(new(content, fields) { Source = placed });
        }

        // A value that is still to come must not overtake the messages before it.
        if (placed.LaterValue is (_, var write) && !WasSentEarlier(write)
            && _start.Shortcut?.OmitsAfter(placed.After, write) != true)
        {
            return;
        }

        if ((placed.Correction ?? placed.SkippedValue) is { } current)
        {
            Correct(current, placed, now);
        }
        else if (placed.LaterValue is (var value, _)
            && subscriptions.Match(value, placed) is not null)
        {
            // The client may leave before the session reaches that value, so the record needs it.
            _corrections.Add(value, now);
        }
    }

    private bool WasSentEarlier(Message<byte[]> message) =>
        _start.Stored?.Covers(message) == true || _sent?.Covers(message) == true;

    private bool HasSent(string name) =>
        _sentNames.Count == SentNamesMax || _sentNames.Contains(name);

    private void NoteSending(Publication message, bool isLive)
    {
        if (!message.IsRetained)
        {
            // A value that waits may be newer than a message of the backlog.
            if (isLive)
            {
                _corrections.Release(message.Name);
            }

            return;
        }

        _corrections.Cancel(message.Name);
        AddSentName(message.Name);
    }

    private void AddSentName(string name)
    {
        if ((_start.Stored ?? _sent) is not null && _sentNames.Count < SentNamesMax)
        {
            _sentNames.Add(name);
        }
    }

    /// <summary>
    /// The current value waits if it would repeat a message with QoS 2, or if the backlog may have
    /// further old values of its name.
    /// </summary>
    private void Correct(Publication current, PlacedMessage source, DateTimeOffset now)
    {
        if (subscriptions.Match(current, source) is not { } fields)
        {
            return;
        }

        if (fields.Qos == 2 || source.SkippedValue is not null)
        {
            _corrections.Add(current, now);
            return;
        }

        _corrections.Cancel(current.Name);
        _ready.Enqueue(new(current, fields) { Source = source, IsCorrection = true });
    }
}
