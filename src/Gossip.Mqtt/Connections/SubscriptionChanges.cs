using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Upkeep;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Connections;

/// <summary>Answers SUBSCRIBE and UNSUBSCRIBE after the change is in effect and stored.</summary>
internal sealed class SubscriptionChanges(
    ListenerParts parts, ActiveSession session, PacketSender sender)
{
    /// <summary>The hash of the record that the last answer waited for, without its progress.
    /// </summary>
    private byte[] _savedContent = [];

    private SubscriptionList Subscriptions => session.State.Subscriptions;

    private RecordRoom Room => field ??= new(
        parts.Context.Node.PayloadLimit, session.Record with { Cursor = parts.Live.Place.Cursor });

    public async Task SubscribeAsync(MqttSubscribePacket packet)
    {
        var end = await parts.Messages.ResolveAsync(StartAt.Now, session.Control.Closing)
            .ConfigureAwait(false);
        var madeAt = parts.Messages.Late.Check();
        var start = session.Record.IsPersistent
            ? new SubscriptionStart(
                await end.GetCursorAsync(session.Control.Closing).ConfigureAwait(false),
                end.Position)
            : null;
        SetPaused(true);
        var codes = new List<MqttSubscribeReasonCode>();
        var joins = new List<Task>();
        foreach (var wish in packet.TopicFilters)
        {
            var subscription = new ClientSubscription(wish.Topic, (int)wish.QualityOfServiceLevel)
            {
                NoLocal = wish.NoLocal,
                RetainAsPublished = wish.RetainAsPublished,
                Id = packet.SubscriptionIdentifier,
                Since = end.Position,
                Start = start,
                MadeAt = madeAt,
                GroupStart = TopicFilter.IsShared(wish.Topic)
                    ? await end.GetCursorAsync(session.Control.Closing).ConfigureAwait(false)
                    : "",
            };
            codes.Add(Add(subscription, wish.RetainHandling, joins));
        }

        await Task.WhenAll(joins).ConfigureAwait(false);

        // If the first page were read later, it could repeat a retained message after the SUBACK.
        for (var pages = 0; pages < codes.Count && FindPendingScan() is { } scan; pages++)
        {
            await sender.QueueRetainedAsync(scan, session.Control.Closing).ConfigureAwait(false);
        }

        await SaveAsync().ConfigureAwait(false);
        var id = packet.PacketIdentifier;
        sender.Reply(new MqttSubAckPacket { PacketIdentifier = id, ReasonCodes = codes });
        SetPaused(false);
    }

    public async Task UnsubscribeAsync(MqttUnsubscribePacket packet)
    {
        packet.TopicFilters.ForEach(session.NoteUnsubscribed);
        var codes = packet.TopicFilters.ConvertAll(Remove);
        await SaveAsync().ConfigureAwait(false);
        var id = packet.PacketIdentifier;
        sender.Reply(new MqttUnsubAckPacket { PacketIdentifier = id, ReasonCodes = codes });
    }

    /// <summary>Adds the join of a shared subscription to a list, because each takes a while.
    /// </summary>
    private MqttSubscribeReasonCode Add(
        ClientSubscription subscription, MqttRetainHandling retained, List<Task> joins)
    {
        MqttRefusalException.ThrowIf(
            subscription is { IsShared: true, NoLocal: true },
            Reason.ProtocolError, "A shared subscription cannot have the option No Local.");
        var isNew = Subscriptions.Find(subscription.Filter) is null;
        if ((FindRefusal(subscription.Filter, isNew) ?? FindLackOfRoom(subscription, isNew))
            is var (reason, detail))
        {
            parts.Context.Reports.ReportRefusal(session.Terms.Client, reason, detail);
            return (MqttSubscribeReasonCode)reason;
        }

        if (isNew && session.Record.IsPersistent)
        {
            parts.Quota.Reserve(session.Terms.Client, RecordRoom.SizeOf(subscription));
        }

        var wantsRetained = retained == MqttRetainHandling.SendAtSubscribe
            || (retained == MqttRetainHandling.SendAtSubscribeIfNewSubscriptionOnly && isNew);
        parts.Live.Subscribe(session, subscription, wantsRetained && !subscription.IsShared);
        if (subscription.IsShared)
        {
            Func<Task>? restart = isNew
                ? () => parts.Restarts.RestartIfEndedAsync(
                    session.Terms.Client, subscription, session.Control.Closing)
                : null;
            joins.Add(parts.Shared.JoinAsync(session, subscription.Filter, restart));
        }

        return (MqttSubscribeReasonCode)subscription.Qos;
    }

    private (Reason, string)? FindRefusal(string filter, bool isNew) => filter switch
    {
        _ when Encoding.UTF8.GetByteCount(filter) > parts.Context.Options.MaxNameBytes =>
            (Reason.FilterInvalid, "A filter is longer than mqtt.name-bytes-max."),
        _ when !TopicFilter.IsValid(TopicFilter.WithoutShare(filter)) =>
            (Reason.FilterInvalid, "A filter is malformed."),
        _ when !session.Terms.MaySubscribe(filter) =>
            (Reason.NotAuthorized, "It may not subscribe to this filter."),
        _ when isNew && Subscriptions.Count >= parts.Context.Options.MaxSubscriptions =>
            (Reason.QuotaExceeded, "It has reached mqtt.subscriptions-max."),
        _ when TopicFilter.IsShared(filter) && !parts.Shared.HasRoomFor(filter) =>
            (Reason.QuotaExceeded, "The listener has reached mqtt.shared-subscriptions-max."),
        _ => null,
    };

    /// <summary>Only the new subscriptions of a persistent session make its record larger.
    /// </summary>
    private (Reason, string)? FindLackOfRoom(ClientSubscription added, bool isNew) => added switch
    {
        _ when !isNew || !session.Record.IsPersistent => null,
        _ when parts.Quota.IsExceededBy(session.Terms.Client.Name) =>
            (Reason.QuotaExceeded, RecordQuota.Refusal),
        _ when !Room.Fits(Subscriptions.All.Append(added)) =>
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
            parts.Shared.Leave(session, filter);
        }

        parts.Live.Unsubscribe(session, filter);
        return MqttUnsubscribeReasonCode.Success;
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

        var record = session.NextRecord(parts.Live.Place);
        var content = SHA256.HashData(
            SessionRecordFormat.Encode(record with { Writes = 0, SeenAt = default, Cursor = "" }));
        if (content.SequenceEqual(_savedContent))
        {
            session.RequestSave();
            return;
        }

        await parts.Records.SaveForAnswerAsync(record, session.Control.Closing)
            .ConfigureAwait(false);
        _savedContent = content;
    }

    private RetainedScan? FindPendingScan()
    {
        using var scope = session.Gate.EnterScope();
        return session.State.PendingScan;
    }

    private void SetPaused(bool isPaused)
    {
        using var scope = session.Gate.EnterScope();
        session.State.IsPaused = isPaused;
    }
}
