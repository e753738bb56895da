using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Upkeep;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>Opens a connection's session at its beginning, and stores it at its end.</summary>
internal sealed class SessionLifecycle(
    ListenerContext context, WillPublisher wills, SessionStore records, LiveReader live,
    SharedSubscriptions shared, IrreversibleSteps steps, SessionHandover handover,
    PauseWatch pauses, ExchangeStore exchanges, RecordQuota quota, SessionLoader loader,
    SessionHandover.Ticket ticket)
{
    /// <summary>A store that hangs must not keep a client id occupied.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    private readonly ClientRegistry.Claim _claim = ticket.Claim;

    /// <summary>The record that the connection continues, or null for a new session.</summary>
    private SessionRecord? _resumed;

    /// <summary>The ids to release, until the packets for that have been returned.</summary>
    private ushort[] _toRelease = [];

    public bool HasResumed => _resumed is not null;

    /// <summary>Sets the claim's session, and returns the first packets for the client.</summary>
    public async Task<MqttPacket[]> OpenAsync(
        ConnectionTerms terms, ConnectScreen screen, CancellationToken stop)
    {
        var reach = await handover.WaitAsync(ticket, stop).ConfigureAwait(false);
        context.Reports.IncompleteHandovers.Add(reach == Reach.Complete ? 0 : 1);
        await CatchUpAsync(stop).ConfigureAwait(false);
        var previous = await screen.CheckAsync(terms, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            !quota.Admits(terms, previous), Reason.QuotaExceeded, RecordQuota.Refusal);
        _resumed = FindResumed(previous, terms);
        var replacesWill = previous?.Will is not null;
        if (SessionRules.EndsWillDelay(previous, _resumed))
        {
            await wills.PublishAsync(previous!, wasPaused: false, stop).ConfigureAwait(false);
            replacesWill = false;
        }

        var salvaged = await records.FindSalvagedAsync(terms.Client, stop).ConfigureAwait(false);
        if (_resumed is not null && salvaged is not null)
        {
            _resumed = await loader.MergeAsync(_resumed, salvaged, stop).ConfigureAwait(false);
        }

        (var session, _toRelease) =
            await loader.LoadAsync(terms, previous, _resumed, reach, stop).ConfigureAwait(false);
        session.MergedVersion = salvaged?.Version ?? 0;
        _claim.Session = session;
        handover.Establish(ticket, session.Record.Connection);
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
        pauses.Check() is { } pause ? RecoverAsync(pause) : Task.CompletedTask;

    /// <summary>Saves the session, publishes a will that is due, and frees the client id.</summary>
    public async Task CloseAsync(TimeSpan expiry)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout, context.Time);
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
            context.Reports.ReportFailure("end a session", e);
            if (_claim is { Control.DiscardsWill: true, Session: { } unsaved })
            {
                wills.Discard(unsaved.Record);
            }
        }
        finally
        {
            await handover.EndAsync(ticket).ConfigureAwait(false);
        }
    }

    private static IEnumerable<string> SharedFiltersOf(ActiveSession session) =>
        session.State.Subscriptions.All.Where(s => s.IsShared).Select(s => s.Filter);

    /// <summary>Another seat can have acknowledged subscriptions and messages of the client.
    /// </summary>
    private Task CatchUpAsync(CancellationToken stop) => Task.WhenAll(
        NodeSeats.CatchUpAsync(context.Node, context.Options.ClientsTopic, stop),
        NodeSeats.CatchUpAsync(context.Node, context.Options.Topic, stop));

    /// <summary>A session that seems to have expired continues unless the node may end it.
    /// </summary>
    private SessionRecord? FindResumed(SessionRecord? previous, ConnectionTerms terms) =>
        !terms.IsCleanStart && previous is { IsPersistent: true }
        && (previous.CanResumeAt(context.ExpiredBy) || !steps.AreAllowedByClock())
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
        || steps.AreAllowed();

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

    private async Task<MqttPacket[]> AcceptAsync(
        ActiveSession session, SessionRecord? previous, SessionRecord? salvaged,
        CancellationToken stop)
    {
        var terms = session.Terms;
        var record = session.NextRecord(live.Place);

        // A clean start also discards the records that nodes are still salvaging.
        var mayHaveLosers = salvaged is not null || previous?.Fork is not null;
        var discarded = terms.IsCleanStart && mayHaveLosers ? record : salvaged;
        await records.SaveForAnswerAsync(record, discarded, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            await IsSupersededAsync(session, stop).ConfigureAwait(false),
            Reason.SessionTakenOver, "It has a later connection to another node.");

        // The directory cannot tell a session of a record that arrived while it was being opened.
        if (await records.FindSalvagedAsync(terms.Client, stop).ConfigureAwait(false)
            is { } later)
        {
            session.ReconnectIfItLacks(later);
        }

        if (terms.IgnoredWillName is { } name)
        {
            var (reason, detail) = terms.Publishing.ExplainRefusalOf(name);
            context.Reports.ReportRefusal(
                session.Control.Client, reason,
                $"Its will is ignored, because of the name '{MqttLog.Printable(name)}'. {detail}");
        }

        live.Attach(session);
        await Task.WhenAll(SharedFiltersOf(session).Where(terms.MaySubscribe)
            .Select(filter => shared.JoinAsync(session, filter))).ConfigureAwait(false);
        var releases = _toRelease.Select(id => new MqttPubRelPacket { PacketIdentifier = id });
        _toRelease = [];
        return [terms.ToConnAck(isSessionPresent: HasResumed), .. releases];
    }

    private async Task CloseAsync(ActiveSession session, TimeSpan expiry, CancellationToken stop)
    {
        var unfinished = live.Detach(session);
        foreach (var filter in SharedFiltersOf(session))
        {
            shared.Leave(session, filter);
        }

        // Another seat can have a later connection of the client.
        var hasCaughtUp = session.Record.Will is null || _claim.Control.DiscardsWill
            || await steps.PrepareAsync(stop).ConfigureAwait(false);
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
        var current = session.NextRecord(live.Place);
        current = control.ExpectsReconnect ? SessionRules.AwaitReconnect(current) : current;
        var (record, isWillDue) = SessionRules.Close(
            current with { SeenAt = control.WaitingSince ?? current.SeenAt },
            records.DateEndOf(current), expiry, control.DiscardsWill);
        if (isWillDue && hasCaughtUp && MayPublishWill())
        {
            await wills.PublishAsync(record, control.WaitingSince is not null, stop)
                .ConfigureAwait(false);
            record = record with { Will = null };
        }

        if (record.IsPersistent)
        {
            unfinished = unfinished with { Doubted = [.. unfinished.Doubted.Union(_toRelease)] };
            var inherited = session.Record.Exchanges!.SentCursor;
            record = await exchanges
                .AddToAsync(record, unfinished, (_resumed?.Cursor, inherited), stop)
                .ConfigureAwait(false);
        }

        await records.SaveAsync([record], stop).ConfigureAwait(false);
    }

    private async Task<bool> IsSupersededAsync(ActiveSession session, CancellationToken stop) =>
        await FindSupersedingAsync(session, stop).ConfigureAwait(false) is not null;

    private async Task<SessionRecord?> FindSupersedingAsync(
        ActiveSession session, CancellationToken stop) =>
        await records.FindAsync(_claim.Client, stop).ConfigureAwait(false) is { } stored
        && stored.Supersedes(session.Record) ? stored : null;
}
