using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Upkeep;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>Loads a connection's session at its beginning, and stores it at its end.</summary>
internal sealed class SessionLifecycle(ListenerParts parts, ClientRegistry.Claim claim)
{
    /// <summary>A store that hangs must not keep a client id occupied.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Sets the claim's session, and returns the first packets for the client.</summary>
    public async Task<MqttPacket[]> OpenAsync(ConnectionTerms terms, CancellationToken stop)
    {
        var previous = await parts.Records.FindAsync(terms.Client, stop).ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            !parts.Quota.Admits(terms, previous), Reason.QuotaExceeded, RecordQuota.Refusal);
        var canResume =
            !terms.IsCleanStart && previous?.CanResumeAt(parts.Context.ExpiredBy) == true;
        var resumed = canResume ? previous : null;
        var replacesWill = previous?.Will is not null;
        if (!canResume && previous is { DisconnectedAt: not null })
        {
            // The old session ends now, and with it the delay of its will.
            await parts.Wills.PublishAsync(previous, stop).ConfigureAwait(false);
            replacesWill = false;
        }

        var session = await CreateAsync(terms, previous, resumed, stop).ConfigureAwait(false);
        claim.Session = session;
        try
        {
            return await AcceptAsync(session, resumed, stop).ConfigureAwait(false);
        }
        catch when (!replacesWill)
        {
            // A refused client has no will, unless its record has replaced one that was pending.
            claim.Control.DiscardWill();
            throw;
        }
    }

    /// <summary>Saves the session, publishes a will that is due, and frees the client id.</summary>
    public async Task CloseAsync(TimeSpan expiry)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout, parts.Context.Time);
        try
        {
            if (claim.Session is { } session)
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
            parts.Clients.Release(claim);
        }
    }

    private static IEnumerable<string> SharedFiltersOf(ActiveSession session) =>
        session.State.Subscriptions.All.Where(s => s.IsShared).Select(s => s.Filter);

    private async Task<ActiveSession> CreateAsync(
        ConnectionTerms terms, SessionRecord? previous, SessionRecord? resumed,
        CancellationToken stop)
    {
        var context = parts.Context;
        var connection = SessionRecord.NextConnection(previous, context.Now);
        var record = new SessionRecord(terms.Client, context.Id, connection)
        {
            Expiry = terms.Expiry,
            Will = terms.Will,
            WillDelay = terms.WillDelay,
        };
        var subscriptions = new SubscriptionList(terms.Client, resumed?.Subscriptions ?? [])
        {
            HasUsedQos2 = resumed?.HasUsedQos2 == true,
        };
        var (start, missed) = subscriptions.WantsStored
            ? await parts.Queues.FindStartAsync(resumed!, stop).ConfigureAwait(false)
            : (parts.Live.Place, 0);
        var state = new Session(subscriptions, terms.Reading, start);
        var session = new ActiveSession(context, claim.Control, terms, state, record);
        session.ReportMissed(missed);
        return session;
    }

    private async Task<MqttPacket[]> AcceptAsync(
        ActiveSession session, SessionRecord? resumed, CancellationToken stop)
    {
        var terms = session.Terms;
        await parts.Records.SaveForAnswerAsync(session.NextRecord(parts.Live.Place), stop)
            .ConfigureAwait(false);
        MqttRefusalException.ThrowIf(
            await IsSupersededAsync(session, stop).ConfigureAwait(false),
            Reason.SessionTakenOver, "It has a later connection to another node.");

        // This comes after the write, which may reveal that a peer is unreachable.
        var unfinished = parts.Parked.Remove(terms.Client, resumed);
        ushort[] toRelease;
        lock (session.Gate)
        {
            toRelease = session.State.Open(terms.ReceiveMaximum, unfinished);
        }

        parts.Live.Attach(session);
        await Task.WhenAll(SharedFiltersOf(session).Where(terms.MaySubscribe)
            .Select(filter => parts.Shared.JoinAsync(session, filter))).ConfigureAwait(false);
        return
        [
            terms.ToConnAck(isSessionPresent: resumed is not null),
            .. toRelease.Select(id => new MqttPubRelPacket { PacketIdentifier = id }),
        ];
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

        var record = session.NextRecord(parts.Live.Place) with
        {
            DisconnectedAt = parts.Context.Now,
            Expiry = expiry,
            Will = claim.Control.DiscardsWill ? null : session.Record.Will,
        };
        if (unfinished is not null && record.IsPersistent)
        {
            parts.Parked.Add(record, unfinished);
        }

        if (record.EffectiveWillDelay == TimeSpan.Zero)
        {
            await parts.Wills.PublishAsync(record, stop).ConfigureAwait(false);
            record = record with { Will = null };
        }

        await parts.Records.SaveAsync([record], stop).ConfigureAwait(false);
    }

    private async Task<bool> IsSupersededAsync(ActiveSession session, CancellationToken stop) =>
        await parts.Records.FindAsync(claim.Client, stop).ConfigureAwait(false) is { } stored
        && stored.Supersedes(session.Record);
}
