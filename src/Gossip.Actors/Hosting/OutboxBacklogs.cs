using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>Shows a node the messages that wait in the outboxes of its application.</summary>
internal static class OutboxBacklogs
{
    /// <summary>Stands for a topic that the node cannot resolve, and so has no consumer.</summary>
    private static readonly TopicName Unknown = new("_unknown");

    /// <summary>They are resolved on use, because one of them may be starting this node.</summary>
    public static void AddTo(GossipNode node, IServiceProvider services)
    {
        var registered = services.GetService<IServiceProviderIsService>();
        if (registered?.IsService(typeof(IOutboxBacklog)) != false)
        {
            node.Idle.AddOutbox(stop => FindDueAsync(node, services, stop));
            node.DelayedMessages.Outboxes.AddRange(
                new[] { services }.SelectMany(lazily => lazily.GetServices<IOutboxBacklog>()));
        }
    }

    /// <exception cref="GossipException">no-store.</exception>
    public static void RequireStore(GossipNode node, IServiceProvider services)
    {
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IOutboxBacklog))
            == true)
        {
            node.Options.RequireStore("An outbox", topic: null);
        }
    }

    private static async Task<IEnumerable<PendingWork>> FindDueAsync(
        GossipNode node, IServiceProvider services, CancellationToken stop)
    {
        var outboxes = services.GetServices<IOutboxBacklog>();
        var found = await Task.WhenAll(outboxes.Select(outbox => outbox.FindDueAsync(stop)))
            .ConfigureAwait(false);
        return found.SelectMany(topics => topics)
            .Select(due => new PendingWork(Resolve(node, due.Topic), due.Description));
    }

    private static TopicName? Resolve(GossipNode node, string? topic) =>
        topic is null ? null : OutboxTimers.NameOf(node, topic) ?? Unknown;
}
