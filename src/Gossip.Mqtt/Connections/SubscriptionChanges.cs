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
    private SubscriptionList Subscriptions => session.State.Subscriptions;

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
            codes.Add(await AddAsync(subscription, wish.RetainHandling).ConfigureAwait(false));
        }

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

    private async Task<MqttSubscribeReasonCode> AddAsync(
        ClientSubscription subscription, MqttRetainHandling retained)
    {
        MqttRefusalException.ThrowIf(
            subscription is { IsShared: true, NoLocal: true },
            Reason.ProtocolError, "A shared subscription cannot have the option No Local.");
        var isNew = Subscriptions.Find(subscription.Filter) is null;
        if (FindRefusal(subscription.Filter, isNew) is var (reason, detail))
        {
            parts.Context.Reports.ReportRefusal(session.Terms.Client, reason, detail);
            return (MqttSubscribeReasonCode)reason;
        }

        var wantsRetained = retained == MqttRetainHandling.SendAtSubscribe
            || (retained == MqttRetainHandling.SendAtSubscribeIfNewSubscriptionOnly && isNew);
        parts.Live.Subscribe(session, subscription, wantsRetained && !subscription.IsShared);
        if (subscription.IsShared)
        {
            await parts.Shared.JoinAsync(session, subscription.Filter).ConfigureAwait(false);
        }

        return (MqttSubscribeReasonCode)subscription.Qos;
    }

    private (Reason, string)? FindRefusal(string filter, bool isNew) => filter switch
    {
        _ when Encoding.UTF8.GetByteCount(filter) > parts.Context.Options.MaxNameBytes =>
            (Reason.FilterInvalid, "A filter is longer than MaxNameBytes."),
        _ when !TopicFilter.IsValid(TopicFilter.WithoutShare(filter)) =>
            (Reason.FilterInvalid, "A filter is malformed."),
        _ when !session.Terms.MaySubscribe(filter) =>
            (Reason.NotAuthorized, "It may not subscribe to this filter."),
        _ when isNew && Subscriptions.Count >= parts.Context.Options.MaxSubscriptions =>
            (Reason.QuotaExceeded, "It has reached MaxSubscriptions."),
        _ when isNew && session.Record.IsPersistent
            && parts.Quota.IsExceededBy(session.Terms.Client.Name) =>
            (Reason.QuotaExceeded, RecordQuota.Refusal),
        _ when TopicFilter.IsShared(filter) && !parts.Shared.HasRoomFor(filter) =>
            (Reason.QuotaExceeded, "The listener has reached MaxSharedSubscriptions."),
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

    private Task SaveAsync() => session.Record.IsPersistent
        ? parts.Records.SaveForAnswerAsync(
            session.NextRecord(parts.Live.Place), session.Control.Closing)
        : Task.CompletedTask;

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
