using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Connections;

/// <summary>Builds the session of one connection from its stored records.</summary>
internal sealed class SessionLoader(
    ListenerContext context, MessageStore messages, ExchangeStore exchanges, OfflineQueues queues,
    LiveReader live, ListenerRoster roster, PeerWatch peers, ConnectionControl control)
{
    /// <summary>It is read before the record, which can arrive while the answer changes.</summary>
    private readonly bool _mayLackRecord = peers.MayLackListeners;

    public async Task<SessionRecord> MergeAsync(
        SessionRecord resumed, SessionRecord salvaged, CancellationToken stop)
    {
        var awaitsOthers = roster.Serving.Count > 1 || peers.Check();
        var (merged, cursors) = SessionFork.Merge(resumed, salvaged, awaitsOthers);
        var empty = resumed with { Subscriptions = [], Exchanges = null };
        if (merged.Subscriptions.Length > resumed.Subscriptions.Length
            && !new RecordRoom(context.PayloadLimit, empty).Fits(merged.Subscriptions))
        {
            context.Reports.ReportRefusal(
                resumed.Client, Reason.QuotaExceeded,
                "Its subscriptions at a node that was unreachable do not fit into its record.");
            return resumed with { Corrections = merged.Corrections };
        }

        var cursor = await (cursors switch
        {
            SessionFork.CursorMerge.Union =>
                exchanges.UniteAsync(merged.Cursor, salvaged.Cursor, stop),
            SessionFork.CursorMerge.Intersection =>
                exchanges.IntersectAsync(merged.Cursor, salvaged.Cursor, stop),
            _ => Task.FromResult(merged.Cursor),
        }).ConfigureAwait(false);
        return merged with { Cursor = cursor };
    }

    /// <summary>Returns the session, and the QoS 2 ids that its client must release.</summary>
    public async Task<(ActiveSession Session, ushort[] ToRelease)> LoadAsync(
        ConnectionTerms terms, SessionRecord? previous, SessionRecord? resumed, Reach reach,
        CancellationToken stop)
    {
        var connection =
            SessionRecord.NextConnection(previous, control.WaitingSince ?? context.Now);
        var own = new SessionRecord(terms.Client, context.Id, connection)
        {
            Expiry = terms.Expiry,
            Will = terms.Will,
            WillDelay = terms.WillDelay,
            Details = new(control.Address, terms.ProtocolLevel, terms.KeepAlive),

            // A bridge keeps its retained messages even if it begins a new session.
            BridgeCursor = terms.IsBridge ? previous?.BridgeCursor : null,
        };
        var kept = await messages.ResumeSubscriptionsAsync(resumed, stop).ConfigureAwait(false);
        var subscriptions = new SubscriptionList(terms.Client, kept)
        {
            HasUsedQos2 = resumed?.HasUsedQos2 == true,
            IsPersistent = own.IsPersistent,
            BridgeConnection = terms.IsBridge ? connection : null,
        };

        // The end is read first, so that a message which arrives during the load counts as missing.
        var end = subscriptions.WantsStored && peers.MayLackMessages()
            ? await messages.ResolveAsync(StartAt.Now, stop).ConfigureAwait(false)
            : null;
        var (start, missed) = subscriptions.WantsStored
            ? await queues.FindStartAsync(resumed!, stop).ConfigureAwait(false)
            : (live.Place, 0);
        var others = roster.Serving;
        var isFork = !terms.IsCleanStart && (reach != Reach.Complete || _mayLackRecord);
        var record = SessionRules.Open(own, previous, resumed, isFork, reach, others);
        var unfinished = await exchanges
            .TryLoadAsync(record.Exchanges!, start, terms.Reading, stop).ConfigureAwait(false);
        if (unfinished is null)
        {
            record = record with { Exchanges = PacketIds.GiveUpOutbound(record, others) };
            unfinished = await exchanges
                .TryLoadAsync(record.Exchanges, start, terms.Reading, stop).ConfigureAwait(false);
        }

        var isAheadOfNode = await IsAheadAsync(unfinished!.Sent, end, stop).ConfigureAwait(false)
            || await IsAheadAsync(start.Shortcut?.End, end, stop).ConfigureAwait(false);
        var state = new Session(subscriptions, terms.Reading, start, isAheadOfNode)
        {
            // A record that was salvaged for the previous connection may still be on its way.
            KeepsStarts = isFork || resumed?.Fork is not null,
        };

        // The session tracks corrections only once it knows what earlier connections have sent.
        var toRelease = state.Open(terms.ReceiveMaximum, unfinished);
        var keepsOutbound = !record.Exchanges!.Outbound.IsEmpty;
        var names = (keepsOutbound ? resumed : resumed?.WithoutOutbound())?.Corrections ?? [];
        state.AddCorrections(
            await messages.ReadCurrentAsync(names, stop).ConfigureAwait(false));
        var session = new ActiveSession(context, control, terms, state, record);
        session.ReportMissed(missed);
        return (session, toRelease);
    }

    /// <summary>Returns whether a stored cursor covers messages beyond the node's end.</summary>
    private static async ValueTask<bool> IsAheadAsync(
        TopicPlace? place, ResolvedStart? end, CancellationToken stop) =>
        end is not null && place?.Stored is { } stored
        && !await SharedReading.CoversAsync(end, stored, stop).ConfigureAwait(false);
}
