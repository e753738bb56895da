using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Looks at a node and puts all that the dashboard shows into one view.</summary>
internal sealed class NodeLook(
    GossipNode node, RecentEvents events, RecentEntries entries, TimeProvider time)
{
    private ImmutableArray<TopicStatus> _topics = [];

    public async Task<DashboardView> TakeAsync(CancellationToken stop)
    {
        await ReadStoreAsync(stop);
        var view = new DashboardView();
        var status = node.Status();
        view.Set("now", new MomentShape(
            time.GetUtcNow().ToUnixTimeMilliseconds(), status.UptimeMilliseconds));
        view.Set("node", SelfShape.Of(status));
        foreach (var topic in _topics)
        {
            view.Set($"topics/{topic.Name}", CarriedTopicShape.Of(topic));
        }

        foreach (var peer in node.Peers())
        {
            view.Set($"peers/{peer.Did}@{peer.Address}", PeerShape.Of(peer));
        }

        foreach (var actor in node.Actors())
        {
            view.Set($"actors/{actor.Topic}/{actor.Name}", ResponseMapper.Shape(actor));
        }

        foreach (var group in node.Groups.List())
        {
            view.Set($"groups/{group.Topic}/{group.Name}", GroupShape.Of(group));
        }

        foreach (var limit in node.Limits().Where(limit => limit.Use is not null))
        {
            view.Set($"limits/{limit.Limit}", LimitShape.Of(limit));
        }

        events.AddTo(view);
        entries.AddTo(view);
        return view;
    }

    /// <summary>
    /// Reads topics and entries. While the store fails they stay as they were: the status names
    /// the fault.
    /// </summary>
    private async Task ReadStoreAsync(CancellationToken stop)
    {
        try
        {
            _topics = await node.TopicsAsync(stop);
            await entries.ReadAsync(_topics, stop);
        }
        catch (GossipException e) when (e.Code.StartsWith("store-", StringComparison.Ordinal))
        {
            // See above.
        }
    }
}
