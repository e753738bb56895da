using System.Threading.Channels;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;

namespace Gossip.Mqtt.Delivery;

/// <summary>The session of a connected client, as several threads share it.</summary>
internal sealed class ActiveSession(
    ListenerContext context, ConnectionControl control, ConnectionTerms terms, Session state,
    SessionRecord first)
{
    /// <summary>Bounds what a client gets again after its node has crashed.</summary>
    private static readonly TimeSpan BusySaveInterval = TimeSpan.FromSeconds(1);

    /// <summary>Bounds what another node has to read for a client without messages.</summary>
    private static readonly TimeSpan IdleSaveInterval = TimeSpan.FromMinutes(10);

    private readonly Channel<bool> _wakeups = Channel.CreateBounded<bool>(1);
    private long _writes;
    private long _savedAcknowledged;
    private bool _isOvertaken;
    private SessionFork? _fork = first.Fork;
    private bool _hadWaiting;

    /// <summary>What the last record says for operators. Null if it must be written again.
    /// </summary>
    private (WaitingCount Waiting, object Subscriptions)? _reported;

    /// <summary>Guards <see cref="State"/>. Take no other lock while holding it.</summary>
    public Lock Gate { get; } = new();

    public Session State => state;

    public ConnectionControl Control => control;

    public ConnectionTerms Terms => terms;

    /// <summary>The parts of the record that are fixed for this connection.</summary>
    public SessionRecord Record => first;

    /// <summary>Null unless the client is a bridge. <see cref="Gate"/> guards it.</summary>
    public BridgeReplay? Replay { get; } = terms.IsBridge ? new() : null;

    /// <inheritdoc cref="SessionRecord.BridgeCursor"/>
    public string? BridgeCursor { get; set; } = first.BridgeCursor;

    /// <summary>Whether CONNACK is written. Until then, the client is rightly silent.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>The number of messages sent so far. <see cref="Gate"/> guards it.</summary>
    public long Sent { get; set; }

    public long SavedAt { get; private set; } = context.Time.GetTimestamp();

    public bool IsSaveDue
    {
        get
        {
            lock (Gate)
            {
                var hasNews = state.Acknowledged != _savedAcknowledged;
                return first.IsPersistent && context.Time.GetElapsedTime(SavedAt)
                    >= (hasNews ? BusySaveInterval : IdleSaveInterval);
            }
        }
    }

    /// <summary>Tells the connection's sender to look for work.</summary>
    public void Wake() => _wakeups.Writer.TryWrite(true);

    /// <summary>Returns a delay that has completed when it wakes the sender.</summary>
    public Task WakeAfterAsync(TimeSpan time)
    {
        var delay = Task.Delay(time, context.Time, control.Closing);
        _ = delay.ContinueWith(_ => Wake(), TaskScheduler.Default);
        return delay;
    }

    public ValueTask<bool> WaitForWakeAsync() => _wakeups.Reader.ReadAsync();

    public void RequestSave()
    {
        lock (Gate)
        {
            _savedAcknowledged = -1;
            _reported = first.IsPersistent ? _reported : null;
        }
    }

    /// <summary>
    /// Returns whether other nodes show outdated details of this client. Messages that did not wait
    /// at the previous call too are merely under way, and are not worth a write.
    /// </summary>
    public bool CheckForNewDetails()
    {
        lock (Gate)
        {
            var waiting = state.Waiting;
            var isBrief = waiting != default && !_hadWaiting;
            _hadWaiting = waiting != default;
            return _reported is not { } reported
                || (reported.Waiting != waiting && !isBrief)
                || (!first.IsPersistent && reported.Subscriptions != state.Subscriptions.Revision);
        }
    }

    /// <summary>Ends the connection if its next one would get further subscriptions.</summary>
    public void ReconnectIfItLacks(SessionRecord salvaged)
    {
        if (first.IsPersistent
            && SessionFork.FindMissing(state.Subscriptions.All, _fork, salvaged) is [_, ..])
        {
            control.RequestReconnect("It has subscriptions at a node that was unreachable.");
        }
    }

    /// <summary>Keeps a record from an unreachable node from bringing a filter back.</summary>
    public void NoteUnsubscribed(string filter)
    {
        lock (Gate)
        {
            _fork = _fork?.Without(filter);
        }
    }

    /// <summary>Returns the present record, with a version above all earlier ones.</summary>
    public SessionRecord NextRecord(Bookmark live)
    {
        lock (Gate)
        {
            SavedAt = context.Time.GetTimestamp();
            _savedAcknowledged = state.Acknowledged;
            _fork = state.HasSentValues && _fork is not null
                ? _fork with { HasSentValues = true }
                : _fork;
            var (waiting, subscriptions) = (state.Waiting, state.Subscriptions);
            _reported = (waiting, subscriptions.Revision);
            return first with
            {
                Writes = _writes++,
                SeenAt = context.Now - control.Silence,
                Subscriptions = first.IsPersistent ? state.SubscriptionsToStore(live) : [],
                Corrections = first.IsPersistent ? state.CorrectionsToStore : [],
                Cursor = first.IsPersistent ? state.Progress(live).Cursor : "",
                HasUsedQos2 = state.Subscriptions.HasUsedQos2,
                Exchanges = first.IsPersistent
                    ? new(first.Exchanges!.Salt, first.Exchanges.Block)
                    {
                        Doubted = [.. state.InheritedIds],
                    }
                    : null,
                Fork = first.IsPersistent ? _fork : null,
                Details = first.Details is not { } details ? null : details with
                {
                    Waiting = waiting,
                    SubscriptionCount = subscriptions.Count,
                    Excerpt = first.IsPersistent ? [] : ClientDetails.ExcerptOf(subscriptions.All),
                },
                BridgeCursor = BridgeCursor,
            };
        }
    }

    /// <summary>Returns null once the session is closed, so that its last record stays.</summary>
    public SessionRecord? NextRecordIfOpen(Bookmark live)
    {
        lock (Gate)
        {
            return state.IsClosed ? null : NextRecord(live);
        }
    }

    /// <summary>Reports, once for each connection, that retention has overtaken it.</summary>
    public void ReportMissed(long entries)
    {
        if (entries > 0 && !Interlocked.Exchange(ref _isOvertaken, true))
        {
            context.Reports.Overtaken.Add(1);
            context.Reports.Logger.Overtaken(terms.Client, entries);
        }
    }
}
