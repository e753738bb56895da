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
internal sealed class Session(SubscriptionList subscriptions, ClientRights rights, Bookmark start)
{
    private readonly Bookmark _start = start;
    private readonly Queue<Outbound> _ready = new();
    private readonly Queue<Outbound> _shared = new();
    private readonly List<RetainedScan> _scans = [];
    private OutboundWindow _window = new();

    /// <summary>Covers what earlier connections have sent beyond the session's cursor.</summary>
    private ResolvedStart? _sent;

    public SubscriptionList Subscriptions => subscriptions;

    public SessionFeed Feed { get; private set; } = new(start);

    public InboundExchanges Inbound { get; private set; } = new();

    /// <summary>Holds all messages back, so that a SUBACK precedes them.</summary>
    public bool IsPaused { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>The number of exchanges that the client has finished.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The size of the messages that wait for the client, and not for a pass.</summary>
    public int WaitingBytes => Feed.QueuedBytes + _window.Bytes;

    /// <summary>The queued and unacknowledged messages, with their sizes in bytes.</summary>
    public IEnumerable<(Publication Message, int Size)> Backlog =>
        Feed.Messages.Select(queued => (queued.Content, queued.Size))
            .Concat(_window.Messages.Select(sent => (sent.Message, sent.Size)));

    /// <summary>The retained messages to read now, or null.</summary>
    public RetainedScan? PendingScan => _ready.Count == 0 && _scans.Count > 0 ? _scans[0] : null;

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
        return [.. unfinished?.Doubted ?? []];
    }

    /// <inheritdoc cref="SessionFeed.Follow"/>
    public void Follow(Bookmark live)
    {
        Feed = subscriptions.WantsStored ? Feed : new(live);
        Feed.Follow(live);
    }

    /// <summary>Ends the connection, and gives shared messages back to their groups.</summary>
    public UnfinishedExchanges Close(Bookmark live)
    {
        var doubted = _window.Messages
            .Where(message => message is { Settle: not null, Fields.Qos: 2, IsReceived: false })
            .Select(message => message.Fields.PacketId).ToImmutableArray();
        var sent = EarliestOf(_ready, Feed.Progress(live));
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
        _scans.Clear();
        return new(Inbound, _window, sent) { Doubted = doubted };
    }

    /// <summary>The QoS 2 ids that earlier connections began, and that are still open.</summary>
    public IEnumerable<ushort> InheritedIds => _window.Messages
        .Where(message => message is { Inherited: not null, Fields.Qos: 2 })
        .Select(message => message.Fields.PacketId);

    /// <summary>Returns the place before the first message that the client may lack.</summary>
    /// <param name="live">A place up to which the live reader has offered all messages.</param>
    public Bookmark Progress(Bookmark live) =>
        Bookmark.Later(_start, EarliestOf(_window.Messages.Concat(_ready), Feed.Progress(live)));

    public void Subscribe(ClientSubscription subscription, bool wantsRetained)
    {
        subscriptions.Set(subscription);
        if (wantsRetained)
        {
            _scans.RemoveAll(scan => scan.Subscription.Filter == subscription.Filter);
            _scans.Add(new(subscription));
        }
    }

    public void Unsubscribe(string filter)
    {
        subscriptions.Remove(filter);
        _scans.RemoveAll(scan => scan.Subscription.Filter == filter);
    }

    /// <summary>Adds a page of a scan, which continues after a name unless that is null.</summary>
    public void AddRetained(RetainedScan scan, IEnumerable<Publication> page, string? last)
    {
        if (!_scans.Remove(scan))
        {
            return;
        }

        foreach (var message in page.Where(m => subscriptions.Wants(scan.Subscription, m)))
        {
            var fields = SubscriptionList.Apply(scan.Subscription, message);
            _ready.Enqueue(new(message, fields with { Retain = true }));
        }

        if (last is not null)
        {
            _scans.Insert(0, scan with { After = last });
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

        while (Peek() is { } next)
        {
            var isWanted = !IsForbidden(next) && !(next.Message.ExpiresAt <= now);
            if (isWanted && next.Fields.Qos > 0)
            {
                return _window.TryAdd(next) ? _ready.Dequeue() : null;
            }

            _ready.Dequeue();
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
            case (MqttPubAckPacket, { Fields.Qos: 1 }):
            case (MqttPubRecPacket { ReasonCode: >= MqttPubRecReasonCode.UnspecifiedError }, _):
                Finish(id);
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

    /// <summary>Ends an exchange, also one whose message the client cannot accept.</summary>
    public void Finish(ushort id)
    {
        if (_window.Find(id) is { } message)
        {
            _window.Remove(message);
            message.Settle?.Invoke(true);
            Acknowledged++;
        }
    }

    private static Bookmark EarliestOf(IEnumerable<Outbound> messages, Bookmark otherwise) =>
        messages.Select(message => message.Source?.Before).Aggregate(otherwise, Bookmark.Earlier);

    private bool IsForbidden(Outbound message) => !rights.Allows(message.Message.Name);

    private Outbound? Peek()
    {
        // The feed waits for the scans, so that a retained value never follows a newer message.
        if (_ready.Count == 0 && _scans.Count == 0)
        {
            while (_ready.Count == 0 && Feed.Dequeue() is { } placed)
            {
                if (_start.Stored?.Covers(placed.After.Last!) != true
                    && _sent?.Covers(placed.After.Last!) != true)
                {
                    Prepare(placed.Content, placed);
                    Prepare(placed.Correction, placed);
                }
            }

            if (_shared.TryDequeue(out var shared))
            {
                _ready.Enqueue(shared);
            }
        }

        return _ready.TryPeek(out var next) ? next : null;
    }

    private void Prepare(Publication? message, PlacedMessage source)
    {
        if (message is not null && subscriptions.Match(message, source.After) is { } fields)
        {
            _ready.Enqueue(new(message, fields) { Source = source });
        }
    }
}
