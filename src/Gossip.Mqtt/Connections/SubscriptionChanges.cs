using System.Text;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Upkeep;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Connections;

/// <summary>Answers SUBSCRIBE and UNSUBSCRIBE after the change is in effect and stored.</summary>
internal sealed class SubscriptionChanges(
    ListenerContext context, MessageStore messages, SessionStore records, LiveReader live,
    SharedRestarts restarts, SharedSubscriptions shared, RecordQuota quota,
    SharedQuota sharedQuota, ActiveSession session, PacketSender sender)
{
    /// <summary>Whether a subscription differs from the record that the last answer waited for.
    /// </summary>
    private bool _hasChanges;

    private ChangedFilters _changed = new(baseWrites: 0);

    private SubscriptionList Subscriptions => session.State.Subscriptions;

    private RecordRoom Room => field ??= new(
        context.PayloadLimit, session.Record with { Cursor = live.Place.Cursor });

    public async Task SubscribeAsync(List<MqttSubscribePacket> packets)
    {
        var end = await messages.ResolveAsync(StartAt.Now, session.Control.Closing)
            .ConfigureAwait(false);
        var madeAt = messages.Late.Check();
        var hasShared =
            packets.SelectMany(p => p.TopicFilters).Any(wish => TopicFilter.IsShared(wish.Topic));
        var cursor = session.Record.IsPersistent || hasShared
            ? await end.GetCursorAsync(session.Control.Closing).ConfigureAwait(false)
            : "";
        var start =
            session.Record.IsPersistent ? new SubscriptionStart(cursor, end.Position) : null;
        SetPaused(true);
        lock (session.Gate)
        {
            session.Replay?.NoteSubscribeOrPublish();
        }

        var joins = new List<Task>();
        var tryCharge = sharedQuota.BeginCharging(session.Terms.Client.Name);
        var newShared = packets.SelectMany(p => p.TopicFilters).Select(wish => wish.Topic)
            .Where(filter => TopicFilter.IsShared(filter) && Subscriptions.Find(filter) is null)
            .ToList();
        var answers = packets.ConvertAll(packet => new MqttSubAckPacket
        {
            PacketIdentifier = packet.PacketIdentifier,
            ReasonCodes = packet.TopicFilters.ConvertAll(
                wish => Add(SubscriptionOf(wish, packet), wish.RetainHandling, tryCharge, joins)),
        });
        await Task.WhenAll(joins).ConfigureAwait(false);
        await MoveGroupStartsAsync(newShared).ConfigureAwait(false);

        // If the first page were read later, it could repeat a retained message after the SUBACK.
        var filters = answers.Sum(answer => answer.ReasonCodes.Count);
        for (var pages = 0; pages < filters && FindPendingScan() is { } scan; pages++)
        {
            await sender.QueueRetainedAsync(scan, session.Control.Closing).ConfigureAwait(false);
        }

        await SaveAsync().ConfigureAwait(false);
        answers.ForEach(sender.Reply);
        SetPaused(false);

        ClientSubscription SubscriptionOf(MqttTopicFilter wish, MqttSubscribePacket packet) =>
            new(wish.Topic, (int)wish.QualityOfServiceLevel)
            {
                // MQTT forbids this option in a shared subscription, but Mosquitto ignores it.
                NoLocal = (wish.NoLocal || session.Terms.IsBridge)
                    && !TopicFilter.IsShared(wish.Topic),
                RetainAsPublished = wish.RetainAsPublished || session.Terms.IsBridge,
                Id = packet.SubscriptionIdentifier,
                Since = end.Position,
                Start = start,
                MadeAt = madeAt,
                GroupStart = TopicFilter.IsShared(wish.Topic) ? cursor : "",
            };
    }

    public async Task UnsubscribeAsync(List<MqttUnsubscribePacket> packets)
    {
        _hasChanges = true;
        packets.ForEach(packet => packet.TopicFilters.ForEach(session.NoteUnsubscribed));
        var answers = packets.ConvertAll(packet => new MqttUnsubAckPacket
        {
            PacketIdentifier = packet.PacketIdentifier,
            ReasonCodes = packet.TopicFilters.ConvertAll(Remove),
        });
        await SaveAsync().ConfigureAwait(false);
        answers.ForEach(sender.Reply);
    }

    /// <summary>Adds the join of a shared subscription to a list, because each takes a while.
    /// </summary>
    private MqttSubscribeReasonCode Add(
        ClientSubscription subscription, MqttRetainHandling retained, Func<string, bool> tryCharge,
        List<Task> joins)
    {
        var old = Subscriptions.Find(subscription.Filter);
        var isNew = old is null;
        var refusal = FindRefusal(subscription.Filter, isNew)
            ?? FindLackOfRoom(subscription, isNew);
        if (refusal is null && subscription.IsShared && !tryCharge(subscription.Filter))
        {
            refusal = (Reason.QuotaExceeded, SharedQuota.Refusal);
        }

        if (refusal is var (reason, detail))
        {
            context.Reports.ReportRefusal(session.Control.Client, reason, detail);
            return (MqttSubscribeReasonCode)reason;
        }

        _hasChanges |= old?.Options != subscription.Options;
        NoteChanged(subscription.Filter);
        if (isNew && session.Record.IsPersistent)
        {
            quota.Reserve(session.Terms.Client, RecordRoom.SizeOf(subscription));
        }

        var wantsRetained = retained == MqttRetainHandling.SendAtSubscribe
            || (retained == MqttRetainHandling.SendAtSubscribeIfNewSubscriptionOnly && isNew);
        live.Subscribe(session, subscription, wantsRetained && !subscription.IsShared);
        if (wantsRetained)
        {
            sender.Figures.NoteSubscribed(subscription.Filter);
        }

        if (subscription.IsShared)
        {
            Func<Task>? restart = isNew
                ? () => restarts.RestartIfEndedAsync(
                    session.Terms.Client, subscription, session.Control.Closing)
                : null;
            joins.Add(shared.JoinAsync(session, subscription.Filter, restart));
        }

        return (MqttSubscribeReasonCode)subscription.Qos;
    }

    /// <summary>
    /// A client is owed no message that precedes its SUBACK. With its earlier start, it would seem
    /// to need what the group has skipped for a member that joined at the same time.
    /// </summary>
    private async Task MoveGroupStartsAsync(List<string> filters)
    {
        if (filters.Count == 0 || !session.Record.IsPersistent)
        {
            return;
        }

        var stop = session.Control.Closing;
        var end = await messages.ResolveAsync(StartAt.Now, stop).ConfigureAwait(false);
        var cursor = await end.GetCursorAsync(stop).ConfigureAwait(false);
        lock (session.Gate)
        {
            filters.ForEach(filter => Subscriptions.MoveGroupStart(filter, cursor));
        }
    }

    private (Reason, string)? FindRefusal(string filter, bool isNew) => filter switch
    {
        _ when Encoding.UTF8.GetByteCount(filter) > context.Options.MaxNameBytes =>
            (Reason.FilterInvalid, "A filter is longer than mqtt.name-bytes-max."),
        _ when !TopicFilter.IsValid(TopicFilter.WithoutShare(filter)) =>
            (Reason.FilterInvalid, "A filter is malformed."),
        _ when !session.Terms.MaySubscribe(filter) =>
            (Reason.NotAuthorized, "It may not subscribe to this filter."),
        _ when isNew && Subscriptions.Count >= context.Options.MaxSubscriptions =>
            (Reason.QuotaExceeded, "It has reached mqtt.subscriptions-max."),
        _ => null,
    };

    /// <summary>Only the new subscriptions of a persistent session make its record larger.
    /// </summary>
    private (Reason, string)? FindLackOfRoom(ClientSubscription added, bool isNew) => added switch
    {
        _ when !isNew || !session.Record.IsPersistent => null,
        _ when quota.IsExceededBy(session.Terms.Client.Name) =>
            (Reason.QuotaExceeded, RecordQuota.Refusal),
        _ when !Room.Fits(Subscriptions.StoredBytes + RecordRoom.SizeOf(added)) =>
            (Reason.QuotaExceeded, "Its session record would exceed sizes.payload-bytes-max."),
        _ => null,
    };

    private MqttUnsubscribeReasonCode Remove(string filter)
    {
        if (Subscriptions.Find(filter) is not { } subscription)
        {
            return MqttUnsubscribeReasonCode.NoSubscriptionExisted;
        }

        if (subscription.IsShared)
        {
            shared.Leave(session, filter);
        }

        NoteChanged(filter);
        sender.Figures.NoteUnsubscribed(filter);
        live.Unsubscribe(session, filter);
        return MqttUnsubscribeReasonCode.Success;
    }

    private void NoteChanged(string filter)
    {
        if (session.Record.IsPersistent)
        {
            _changed.Add(filter);
        }
    }

    /// <summary>
    /// Many clients repeat their subscriptions one by one after each connect. Waiting for the whole
    /// record each time would write a number of bytes that grows with the square.
    /// </summary>
    private async Task SaveAsync()
    {
        if (!session.Record.IsPersistent)
        {
            return;
        }

        if (!_hasChanges)
        {
            session.RequestSave();
            return;
        }

        _hasChanges = false;
        var mayAmend = _changed.AreFewAmong(Subscriptions);
        await (mayAmend ? AmendAsync() : SaveWholeAsync()).ConfigureAwait(false);
    }

    /// <summary>The whole record follows when the client has paused for a second.</summary>
    private async Task AmendAsync()
    {
        var amendment = _changed.ToAmendment(session.NextRecord(live.Place, _changed.All));
        session.RequestSave();
        try
        {
            await records.SaveForAnswerAsync(amendment, session.Control.Closing)
                .ConfigureAwait(false);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.LatestFull)
        {
            // The record needs no new key, and unsubscribing is how a client frees room.
            await SaveWholeAsync().ConfigureAwait(false);
        }
    }

    private async Task SaveWholeAsync()
    {
        var record = session.NextRecord(live.Place);
        await records.SaveForAnswerAsync(record, session.Control.Closing).ConfigureAwait(false);
        _changed = new(record.Writes);
    }

    private RetainedScan? FindPendingScan()
    {
        using var scope = session.Gate.EnterScope();
        return sender.PendingScan;
    }

    private void SetPaused(bool isPaused)
    {
        using var scope = session.Gate.EnterScope();
        session.State.IsPaused = isPaused;
    }
}
