using System.Threading.Channels;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>The session of a connected client, as several threads share it.</summary>
internal sealed class ActiveSession(
    ListenerContext context, ConnectionControl control, ConnectionTerms terms, Session state,
    SessionRecord first)
{
    /// <summary>Bounds what a client gets again after its node has crashed.</summary>
    public static readonly TimeSpan BusySaveInterval = TimeSpan.FromSeconds(1);

    /// <summary>Bounds what another node has to read for a client without messages.</summary>
    private static readonly TimeSpan IdleSaveInterval = TimeSpan.FromMinutes(10);

    private readonly Channel<bool> _wakeups = Channel.CreateBounded<bool>(1);
    private readonly ReportedBacklog _backlog = new();
    private long _writes;
    private long _savedAcknowledged;
    private bool _isOvertaken;
    private SessionFork? _fork = first.Fork;

    /// <summary>The subscriptions that the last record shows. Null if it must be written again.
    /// </summary>
    private object? _reportedRevision;

    /// <summary>Guards <see cref="State"/>. Take no other lock while holding it.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The version of the salvaged record that it has taken over, or 0.</summary>
    public long MergedVersion { get; set; }

    public Session State => state;

    public ConnectionControl Control => control;

    public ConnectionTerms Terms => terms;

    public DirectQueue Direct
    {
        get
        {
            using var scope = Gate.EnterScope();
            return field ??= new(this);
        }
    }

    /// <summary>The parts of the record that are fixed for this connection.</summary>
    public SessionRecord Record => first;

    /// <summary>Null unless the client is a bridge. <see cref="Gate"/> guards it.</summary>
    public BridgeReplay? Replay { get; } = terms.IsBridge ? new() : null;

    /// <inheritdoc cref="SessionRecord.BridgeCursor"/>
    public string? BridgeCursor { get; set; } = first.BridgeCursor;

    /// <summary>Whether CONNACK is written. Until then, the client is rightly silent.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>When it began to get live messages, counted from the start of the listener.
    /// </summary>
    public TimeSpan AttachedAt { get; set; }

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

    /// <summary>Returns the filters of all subscriptions, without <c>$share/NAME/</c>.</summary>
    public string[] ListFilters()
    {
        using var scope = Gate.EnterScope();
        return [.. state.Subscriptions.All.Select(s => TopicFilter.WithoutShare(s.Filter))];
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
            _reportedRevision = null;
        }
    }

    /// <summary>
    /// Returns whether other nodes show outdated details of this client. Call it once for each
    /// interval.
    /// </summary>
    public bool CheckForNewDetails()
    {
        lock (Gate)
        {
            _backlog.Sample(state.Waiting, Sent + state.Acknowledged);
            return _backlog.IsOutdated
                || (!first.IsPersistent && _reportedRevision != state.Subscriptions.Revision);
        }
    }

    /// <summary>Notes that the present details need no further write.</summary>
    public void NoteDetailsReported()
    {
        lock (Gate)
        {
            _backlog.NoteReported();
            _reportedRevision = state.Subscriptions.Revision;
        }
    }

    /// <summary>Ends the connection if its next one would get further subscriptions.</summary>
    public void ReconnectIfItLacks(SessionRecord salvaged)
    {
        if (first.IsPersistent && salvaged.Version > MergedVersion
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
    /// <param name="live">The place of the listener's reader.</param>
    /// <param name="filters">If given, the record has only the subscriptions to these.</param>
    public SessionRecord NextRecord(TopicPlace live, IEnumerable<string>? filters = null)
    {
        lock (Gate)
        {
            SavedAt = context.Time.GetTimestamp();
            _savedAcknowledged = state.Acknowledged;
            _fork = state.HasSentValues && _fork is not null
                ? _fork with { HasSentValues = true }
                : _fork;
            NoteDetailsReported();
            var record = PeekRecord(live, filters);
            _writes++;
            return record;
        }
    }

    /// <summary>Returns the present record without counting it as saved.</summary>
    public SessionRecord PeekRecord(TopicPlace live, IEnumerable<string>? filters = null)
    {
        lock (Gate)
        {
            var subscriptions = state.Subscriptions;
            var progress = state.Progress(live);
            var record = first with
            {
                Writes = _writes,
                SeenAt = context.Now - control.Silence,
                Subscriptions = first.IsPersistent ? state.SubscriptionsToStore(live, filters) : [],
                Corrections = first.IsPersistent ? state.CorrectionsToStore : [],
                Cursor = first.IsPersistent ? progress.Cursor : "",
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
                    Waiting = _backlog.Current,
                    SubscriptionCount = subscriptions.Count,
                    Excerpt = first.IsPersistent ? [] : ClientDetails.ExcerptOf(subscriptions.All),
                },
                BridgeCursor = BridgeCursor,
            };

            // A cursor from this node's reading does not cover the missing values, so they follow.
            return first.IsPersistent && !progress.IsOfOwnReading
                ? record.WithCorrections(state.DoubtedNames)
                : record;
        }
    }

    /// <summary>Returns null once the session is closed, so that its last record stays.</summary>
    public SessionRecord? NextRecordIfOpen(TopicPlace live)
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
