using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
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

    /// <summary>The record that the connection continues, or null for a new session.</summary>
    private SessionRecord? _resumed;

    /// <summary>The ids to release, until the packets for that have been returned.</summary>
    private ushort[] _toRelease = [];

    /// <summary>Sets the claim's session, and returns the first packets for the client.</summary>
    public async Task<MqttPacket[]> OpenAsync(
        ConnectionTerms terms, ConnectScreen screen, CancellationToken stop)
    {
        var reach = await parts.Handover.WaitAsync(ticket, stop).ConfigureAwait(false);
        await screen.ThrowIfGivenUpAsync(stop).ConfigureAwait(false);
        var previous = await parts.Records.FindAsync(terms.Client, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            !parts.Quota.Admits(terms, previous), Reason.QuotaExceeded, RecordQuota.Refusal);
        _resumed = SessionRules.FindResumed(previous, terms.IsCleanStart, parts.Context.ExpiredBy);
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
        _claim.Session = session;
        parts.Handover.Establish(ticket, session.Record.Connection);
        try
        {
            return await AcceptAsync(session, salvaged is not null, stop).ConfigureAwait(false);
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
    public async Task RecoverAsync(PauseWatch.Pause pause)
    {
        var control = _claim.Control;
        await pause.WaitAsync(control.Closing).ConfigureAwait(false);
        if (control.HasClientLeft
            || await IsSupersededAsync(_claim.Session!, control.Closing).ConfigureAwait(false))
        {
            control.WaitingSince ??= pause.Since;
        }
    }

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
            parts.Context.Reports.ReportFailure("end a session", e);
        }
        finally
        {
            await parts.Handover.EndAsync(ticket).ConfigureAwait(false);
        }
    }

    private static IEnumerable<string> SharedFiltersOf(ActiveSession session) =>
        session.State.Subscriptions.All.Where(s => s.IsShared).Select(s => s.Filter);

    private async Task<SessionRecord> MergeAsync(
        SessionRecord resumed, SessionRecord salvaged, CancellationToken stop)
    {
        var (merged, alsoCovered) = SessionFork.Merge(resumed, salvaged);
        var cursor = await parts.Exchanges.UniteAsync(merged.Cursor, alsoCovered, stop)
            .ConfigureAwait(false);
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
        };
        var subscriptions = new SubscriptionList(terms.Client, resumed?.Subscriptions ?? [])
        {
            HasUsedQos2 = resumed?.HasUsedQos2 == true,
        };
        var start = subscriptions.WantsStored
            ? await parts.Messages.FindPlaceAsync(resumed!, stop).ConfigureAwait(false)
            : parts.Live.Place;
        var (record, unfinished) = await InheritAsync(Open, terms, start, stop)
            .ConfigureAwait(false);
        var state = new Session(subscriptions, terms.Reading, start);
        _toRelease = state.Open(terms.ReceiveMaximum, unfinished);
        var session = new ActiveSession(context, _claim.Control, terms, state, record);
        if (start.Stored is { } stored)
        {
            session.ReportMissed(await stored.CountMissedEntriesAsync(stop).ConfigureAwait(false));
        }

        return session;

        SessionRecord Open() =>
            SessionRules.Open(own, previous, _resumed, terms.IsCleanStart, reach);
    }

    /// <summary>Returns the first record, and the exchanges that the connection continues.
    /// </summary>
    private async Task<(SessionRecord, UnfinishedExchanges)> InheritAsync(
        Func<SessionRecord> open, ConnectionTerms terms, Bookmark start, CancellationToken stop)
    {
        var record = open();
        var unfinished = await parts.Exchanges
            .TryLoadAsync(record.Exchanges!, start, terms.Reading, stop).ConfigureAwait(false);
        if (unfinished is null)
        {
            _resumed = _resumed! with { Exchanges = _resumed.Exchanges!.WithoutOutbound() };
            return await InheritAsync(open, terms, start, stop).ConfigureAwait(false);
        }

        // The last record builds on what was taken over, and not on what was offered.
        _resumed = _resumed is null ? null : _resumed with { Exchanges = record.Exchanges };
        return (record, unfinished);
    }

    private async Task<MqttPacket[]> AcceptAsync(
        ActiveSession session, bool replacesSalvaged, CancellationToken stop)
    {
        var terms = session.Terms;
        await parts.Records
            .SaveForAnswerAsync(session.NextRecord(parts.Live.Place), replacesSalvaged, stop)
            .ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            await IsSupersededAsync(session, stop).ConfigureAwait(false),
            Reason.SessionTakenOver, "It has a later connection to another node.");

        // The directory cannot tell a session of a record that arrived while it was being opened.
        if (await parts.Records.FindSalvagedAsync(terms.Client, stop).ConfigureAwait(false)
            is { } salvaged)
        {
            session.ReconnectIfItLacks(salvaged);
        }

        parts.Live.Attach(session);
        await Task.WhenAll(SharedFiltersOf(session).Where(terms.MaySubscribe)
            .Select(filter => parts.Shared.JoinAsync(session, filter))).ConfigureAwait(false);
        var releases = _toRelease.Select(id => new MqttPubRelPacket { PacketIdentifier = id });
        _toRelease = [];
        return [terms.ToConnAck(isSessionPresent: _resumed is not null), .. releases];
    }

    private async Task CloseAsync(ActiveSession session, TimeSpan expiry, CancellationToken stop)
    {
        var unfinished = parts.Live.Detach(session);
        foreach (var filter in SharedFiltersOf(session))
        {
            parts.Shared.Leave(session, filter);
        }

        if (await IsSupersededAsync(session, stop).ConfigureAwait(false))
        {
            return;
        }

        var control = _claim.Control;
        var current = session.NextRecord(parts.Live.Place);
        var (record, isWillDue) = SessionRules.Close(
            current with { SeenAt = control.WaitingSince ?? current.SeenAt }, parts.Context.Now,
            expiry, control.DiscardsWill);
        if (isWillDue)
        {
            await parts.Wills.PublishAsync(record, control.WaitingSince is not null, stop)
                .ConfigureAwait(false);
            record = record with { Will = null };
        }

        if (record.IsPersistent)
        {
            unfinished = unfinished with { Doubted = [.. unfinished.Doubted.Union(_toRelease)] };
            record = await parts.Exchanges.AddToAsync(record, unfinished, _resumed, stop)
                .ConfigureAwait(false);
        }

        await parts.Records.SaveAsync([record], stop).ConfigureAwait(false);
    }

    private async Task<bool> IsSupersededAsync(ActiveSession session, CancellationToken stop) =>
        await parts.Records.FindAsync(_claim.Client, stop).ConfigureAwait(false) is { } stored
        && stored.Supersedes(session.Record);
}
