using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Features.Entities.Running;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Looks at a node and puts all that the dashboard shows into one view.</summary>
internal sealed class NodeLook(
    GossipNode node, RecentEvents events, RecentEntries entries, TimeProvider time)
{
    private readonly DisplayNames _names = new(node);
    private ImmutableArray<TopicStatus> _topics = [];
    private ImmutableArray<SubscriptionStatus> _subscriptions = [];
    private IReadOnlyList<SiteStatus> _sites = [];
    private List<RecurrenceStatus> _recurring = [];

    public async Task<DashboardView> TakeAsync(CancellationToken stop)
    {
        await ReadStoreAsync(stop);
        var view = new DashboardView();
        var status = node.Status();
        view.Set(DashboardView.Now, new MomentShape(
            time.GetUtcNow().ToUnixTimeMilliseconds(), status.UptimeMilliseconds));
        view.Set("node", SelfShape.Of(status) with { Faults = [.. node.ReadinessFaults] });
        foreach (var problem in status.Problems)
        {
            view.Set(
                $"problems/{problem.Code} {problem.Topic} {problem.Subject}",
                ProblemShape.Of(problem), problem.Topic);
        }

        foreach (var topic in _topics)
        {
            var shape = CarriedTopicShape.Of(topic) with { Hidden = _names.IsHidden(topic) };
            view.Set($"topics/{topic.Name}", shape, topic.Name.Value);
            AddCarriersTo(view, topic);
        }

        foreach (var latest in node.LatestTopics)
        {
            view.Set($"latest/{latest.Topic}", LatestStatusShape.Of(latest), latest.Topic);
        }

        foreach (var peer in node.Peers())
        {
            view.Set($"peers/{peer.Did}@{peer.Address}", PeerShape.Of(peer));
        }

        foreach (var actor in await node.ActorsAsync(stop))
        {
            view.Set(
                $"actors/{actor.Topic}/{actor.Name}", ResponseMapper.Shape(actor),
                actor.Topic.Value);
            if (AttachedEntities.In(node.System).Find(actor.Topic, actor.Name) is not null)
            {
                view.Set($"entities/{actor.Topic}/{actor.Name}", true, actor.Topic.Value);
            }
        }

        foreach (var group in await node.Groups.ListAsync(stop))
        {
            view.Set($"groups/{group.Topic}/{group.Name}", GroupShape.Of(group), group.Topic);
        }

        foreach (var subscription in _subscriptions)
        {
            view.Set(
                $"subscriptions/{subscription.Topic} {subscription.Name}",
                SubscriptionRoutes.Shape(subscription), subscription.Topic.Value);
        }

        foreach (var reader in await node.UnnamedReadersAsync(stop))
        {
            view.Set($"readers/{reader.Number}", ReaderShape.Of(reader), reader.Topic.Value);
        }

        foreach (var limit in node.Limits().Where(limit => limit.Use is not null))
        {
            view.Set($"limits/{limit.Limit}", LimitShape.Of(limit));
        }

        foreach (var message in _recurring.Select(RecurringShape.Of))
        {
            view.Set($"recurring/{message.Topic} {message.Id}", message, message.Topic);
        }

        if (node.Viewer is { } viewer)
        {
            view.Set("database", DatabaseShape.Of(viewer));
        }

        AddNamesTo(view);
        AddFleetTo(view);
        MqttFigures.AddTo(view, node);
        OutboxFigures.AddTo(view, node);
        events.AddTo(view);
        entries.AddTo(view);
        return view;
    }

    /// <summary>
    /// Lists the connected peers that have a topic, each with whether it has been compared. It is a
    /// value of its own, because the topic's value is sent again with every entry.
    /// </summary>
    private static void AddCarriersTo(DashboardView view, TopicStatus topic)
    {
        var carriers = new SortedDictionary<string, bool>(StringComparer.Ordinal);
        foreach (var lag in topic.Lags)
        {
            carriers[lag.Did] = lag.ComparedAt > 0;
        }

        if (carriers.Count > 0)
        {
            view.Set($"carriers/{topic.Name}", carriers);
        }
    }

    private void AddNamesTo(DashboardView view)
    {
        foreach (var topic in _names.ListTopics())
        {
            view.Set($"topic-names/{topic.Name}", topic, topic.Source);
        }

        foreach (var named in _names.ListNodes())
        {
            view.Set($"node-names/{named.Did}", named);
        }
    }

    private void AddFleetTo(DashboardView view)
    {
        foreach (var site in _sites)
        {
            // The time of a connected site would change, and be sent again, every second.
            var steady = site.State == SiteState.Connected ? null : site.LastConnected;
            view.Set($"sites/{site.Topic}", SiteShape.Of(site with { LastConnected = steady }));
        }
    }

    /// <summary>
    /// Reads topics, entries and subscriptions. They stay as they were while the store fails, which
    /// the status reports, and if a topic is left during the read.
    /// </summary>
    private async Task ReadStoreAsync(CancellationToken stop)
    {
        try
        {
            _topics = await node.TopicsAsync(stop);
            await entries.ReadAsync(_topics.RemoveAll(_names.IsHidden), stop);
            _subscriptions = await node.AllSubscriptionsAsync(stop);
            _sites = await node.Fleet.ListAsync(stop);
            _recurring = await node.DelayedMessages.Recurring.ListAsync(only: null, stop);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.TopicUnknown
            || e.Code.StartsWith("store-", StringComparison.Ordinal))
        {
            // See above.
        }
    }
}
