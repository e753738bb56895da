using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Upkeep;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>Loads a connection's session at its beginning, and stores it at its end.</summary>
internal sealed class SessionLifecycle(ListenerParts parts, SessionHandover.Ticket ticket)
{
    /// <summary>A store that hangs must not keep a client id occupied.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    private readonly ClientRegistry.Claim _claim = ticket.Claim;

    /// <summary>It is read before the record, which can arrive while the answer changes.</summary>
    private readonly bool _mayLackRecord = parts.Peers.MayLackListeners;

    /// <summary>The record that the connection continues, or null for a new session.</summary>
    private SessionRecord? _resumed;

    /// <summary>The ids to release, until the packets for that have been returned.</summary>
    private ushort[] _toRelease = [];

    public bool HasResumed => _resumed is not null;

    /// <summary>Sets the claim's session, and returns the first packets for the client.</summary>
    public async Task<MqttPacket[]> OpenAsync(
        ConnectionTerms terms, ConnectScreen screen, CancellationToken stop)
    {
        var reach = await parts.Handover.WaitAsync(ticket, stop).ConfigureAwait(false);
        parts.Context.Reports.IncompleteHandovers.Add(reach == Reach.Complete ? 0 : 1);
        var previous = await screen.CheckAsync(terms, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            !parts.Quota.Admits(terms, previous), Reason.QuotaExceeded, RecordQuota.Refusal);
        _resumed = FindResumed(previous, terms);
        var replacesWill = previous?.Will is not null;
        if (SessionRules.EndsWillDelay(previous, _resumed))
        {
            await parts.Wills.PublishAsync(previous!, wasPaused: false, stop).ConfigureAwait(false);
            replacesWill = false;
        }

        var salvaged =
            await parts.Records.FindSalvagedAsync(terms.Client, stop).ConfigureAwait(false);
        if (_resumed is not null && salvaged is not null)
        {
            _resumed = await MergeAsync(_resumed, salvaged, stop).ConfigureAwait(false);
        }

        var session = await CreateAsync(terms, previous, reach, stop).ConfigureAwait(false);
        session.MergedVersion = salvaged?.Version ?? 0;
        _claim.Session = session;
        parts.Handover.Establish(ticket, session.Record.Connection);
        try
        {
            return await AcceptAsync(session, previous, salvaged, stop).ConfigureAwait(false);
        }
        catch when (!replacesWill)
        {
            // A refused client has no will, unless its record has replaced one that was pending.
            _claim.Control.DiscardWill();
            throw;
        }
    }

    /// <summary>Waits until the node has caught up after a pause, and dates the client's input.
    /// </summary>
    public Task RecoverIfPausedAsync() =>
        parts.Pauses.Check() is { } pause ? RecoverAsync(pause) : Task.CompletedTask;

    /// <summary>Saves the session, publishes a will that is due, and frees the client id.</summary>
    public async Task CloseAsync(TimeSpan expiry)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout, parts.Context.Time);
        try
        {
            if (_claim.Session is { } session)
            {
                await CloseAsync(session, expiry, timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e)
            when (e is GossipException or OperationCanceledException or MqttRefusalException)
        {
            // The record stays open, so this node or another one settles it later.
            parts.Context.Reports.ReportUnsavedSession(e);
        }
        finally
        {
            await parts.Handover.EndAsync(ticket).ConfigureAwait(false);
        }
    }

    private static IEnumerable<string> SharedFiltersOf(ActiveSession session) =>
        session.State.Subscriptions.All.Where(s => s.IsShared).Select(s => s.Filter);

    /// <summary>A session that seems to have expired continues unless the node may end it.
    /// </summary>
    private SessionRecord? FindResumed(SessionRecord? previous, ConnectionTerms terms) =>
        !terms.IsCleanStart && previous is { IsPersistent: true }
        && (previous.CanResumeAt(parts.Context.ExpiredBy) || !parts.Steps.AreAllowedByClock())
            ? previous
            : null;

    /// <summary>
    /// Whether the client cannot have a later connection of which this node has not heard. After a
    /// takeover or a pause, the listeners have just exchanged their records. A listener that stops
    /// cannot publish the will later.
    /// </summary>
    private bool MayPublishWill() =>
        _claim.Control is { IsTakenOver: true } or { WaitingSince: not null }
            or { CloseReason: Reason.ServerShuttingDown }
        || parts.Steps.AreAllowed();

    /// <summary>A connection that is closing waits too, because it still has input to store.
    /// </summary>
    private async Task RecoverAsync(PauseWatch.Pause pause)
    {
        var control = _claim.Control;
        await pause.WaitAsync(default).ConfigureAwait(false);
        if (control.HasClientLeft || control.IsTakenOver
            || await IsSupersededAsync(_claim.Session!, default).ConfigureAwait(false))
        {
            control.WaitingSince ??= pause.Since;
        }
    }

    private async Task<SessionRecord> MergeAsync(
        SessionRecord resumed, SessionRecord salvaged, CancellationToken stop)
    {
        var awaitsOthers = parts.Roster.Serving.Count > 1 || parts.Peers.Check();
        var (merged, cursors) = SessionFork.Merge(resumed, salvaged, awaitsOthers);
        var empty = resumed with { Subscriptions = [], Exchanges = null };
        if (merged.Subscriptions.Length > resumed.Subscriptions.Length
            && !new RecordRoom(parts.Context.Node.PayloadLimit, empty).Fits(merged.Subscriptions))
        {
            parts.Context.Reports.ReportRefusal(
                resumed.Client, Reason.QuotaExceeded,
                "Its subscriptions at a node that was unreachable do not fit into its record.");
            return resumed;
        }

        var cursor = await (cursors switch
        {
            SessionFork.CursorMerge.Union =>
                parts.Exchanges.UniteAsync(merged.Cursor, salvaged.Cursor, stop),
            SessionFork.CursorMerge.Intersection =>
                parts.Exchanges.IntersectAsync(merged.Cursor, salvaged.Cursor, stop),
            _ => Task.FromResult(merged.Cursor),
        }).ConfigureAwait(false);
        return merged with { Cursor = cursor };
    }

    private async Task<ActiveSession> CreateAsync(
        ConnectionTerms terms, SessionRecord? previous, Reach reach, CancellationToken stop)
    {
        var context = parts.Context;
        var resumed = _resumed;
        var connection =
            SessionRecord.NextConnection(previous, _claim.Control.WaitingSince ?? context.Now);
        var own = new SessionRecord(terms.Client, context.Id, connection)
        {
            Expiry = terms.Expiry,
            Will = terms.Will,
            WillDelay = terms.WillDelay,
            Details = new(_claim.Control.Address, terms.ProtocolLevel, terms.KeepAlive),

            // A bridge keeps its retained messages even if it begins a new session.
            BridgeCursor = terms.IsBridge ? previous?.BridgeCursor : null,
        };
        var kept =
            await parts.Messages.ResumeSubscriptionsAsync(resumed, stop).ConfigureAwait(false);
        var subscriptions = new SubscriptionList(terms.Client, kept)
        {
            HasUsedQos2 = resumed?.HasUsedQos2 == true,
            IsPersistent = own.IsPersistent,
            BridgeConnection = terms.IsBridge ? connection : null,
        };
        var (start, missed) = subscriptions.WantsStored
            ? await parts.Queues.FindStartAsync(resumed!, stop).ConfigureAwait(false)
            : (parts.Live.Place, 0);
        var others = parts.Roster.Serving;
        var isFork = !terms.IsCleanStart && (reach != Reach.Complete || _mayLackRecord);
        var record = SessionRules.Open(own, previous, resumed, isFork, reach, others);
        var unfinished = await parts.Exchanges
            .TryLoadAsync(record.Exchanges!, start, terms.Reading, stop).ConfigureAwait(false);
        if (unfinished is null)
        {
            record = record with { Exchanges = PacketIds.GiveUpOutbound(record, others) };
            unfinished = await parts.Exchanges
                .TryLoadAsync(record.Exchanges, start, terms.Reading, stop).ConfigureAwait(false);
        }

        var state = new Session(subscriptions, terms.Reading, start)
        {
            // A record that was salvaged for the previous connection may still be on its way.
            KeepsStarts = isFork || resumed?.Fork is not null,
        };
        var keepsOutbound = !record.Exchanges!.Outbound.IsEmpty;
        var names = (keepsOutbound ? resumed : resumed?.WithoutOutbound())?.Corrections ?? [];
        state.AddCorrections(
            await parts.Messages.ReadCurrentAsync(names, stop).ConfigureAwait(false));
        _toRelease = state.Open(terms.ReceiveMaximum, unfinished);
        var session = new ActiveSession(context, _claim.Control, terms, state, record);
        session.ReportMissed(missed);
        return session;
    }

    private async Task<MqttPacket[]> AcceptAsync(
        ActiveSession session, SessionRecord? previous, SessionRecord? salvaged,
        CancellationToken stop)
    {
        var terms = session.Terms;
        var record = session.NextRecord(parts.Live.Place);

        // A clean start also discards the records that nodes are still salvaging.
        var mayHaveLosers = salvaged is not null || previous?.Fork is not null;
        var discarded = terms.IsCleanStart && mayHaveLosers ? record : salvaged;
        await parts.Records.SaveForAnswerAsync(record, discarded, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            await IsSupersededAsync(session, stop).ConfigureAwait(false),
            Reason.SessionTakenOver, "It has a later connection to another node.");

        // The directory cannot tell a session of a record that arrived while it was being opened.
        if (await parts.Records.FindSalvagedAsync(terms.Client, stop).ConfigureAwait(false)
            is { } later)
        {
            session.ReconnectIfItLacks(later);
        }

        if (terms.HasIgnoredWill)
        {
            parts.Context.Reports.ReportRefusal(
                session.Control.Client, Reason.NotAuthorized,
                "Its will is ignored, because it may not publish under that name.");
        }

        parts.Live.Attach(session);
        await Task.WhenAll(SharedFiltersOf(session).Where(terms.MaySubscribe)
            .Select(filter => parts.Shared.JoinAsync(session, filter))).ConfigureAwait(false);
        var releases = _toRelease.Select(id => new MqttPubRelPacket { PacketIdentifier = id });
        _toRelease = [];
        return [terms.ToConnAck(isSessionPresent: HasResumed), .. releases];
    }

    private async Task CloseAsync(ActiveSession session, TimeSpan expiry, CancellationToken stop)
    {
        var unfinished = parts.Live.Detach(session);
        foreach (var filter in SharedFiltersOf(session))
        {
            parts.Shared.Leave(session, filter);
        }

        if (await FindSupersedingAsync(session, stop).ConfigureAwait(false) is { } later)
        {
            if (!later.IsDeletion)
            {
                return;
            }

            // No later connection stands for the client, so its will is due with the session's end.
            expiry = TimeSpan.Zero;
        }

        var control = _claim.Control;
        var current = session.NextRecord(parts.Live.Place);
        current = control.ExpectsReconnect ? SessionRules.AwaitReconnect(current) : current;
        var (record, isWillDue) = SessionRules.Close(
            current with { SeenAt = control.WaitingSince ?? current.SeenAt },
            parts.Records.DateEndOf(current), expiry, control.DiscardsWill);
        if (isWillDue && MayPublishWill())
        {
            await parts.Wills.PublishAsync(record, control.WaitingSince is not null, stop)
                .ConfigureAwait(false);
            record = record with { Will = null };
        }

        if (record.IsPersistent)
        {
            unfinished = unfinished with { Doubted = [.. unfinished.Doubted.Union(_toRelease)] };
            var inherited = session.Record.Exchanges!.SentCursor;
            record = await parts.Exchanges
                .AddToAsync(record, unfinished, (_resumed?.Cursor, inherited), stop)
                .ConfigureAwait(false);
        }

        await parts.Records.SaveAsync([record], stop).ConfigureAwait(false);
    }

    private async Task<bool> IsSupersededAsync(ActiveSession session, CancellationToken stop) =>
        await FindSupersedingAsync(session, stop).ConfigureAwait(false) is not null;

    private async Task<SessionRecord?> FindSupersedingAsync(
        ActiveSession session, CancellationToken stop) =>
        await parts.Records.FindAsync(_claim.Client, stop).ConfigureAwait(false) is { } stored
        && stored.Supersedes(session.Record) ? stored : null;
}
