using Gossip.Actors.Packages;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>Shows a node the work that its application has not given it yet.</summary>
internal static class HostedWork
{
    /// <summary>They are resolved on use, because their relays may not have started yet.</summary>
    public static void AddOutboxesTo(GossipNode node, IServiceProvider services) =>
        node.Idle.AddSource(async stop =>
        {
            var outboxes = services.GetServices<IOutboxBacklog>();
            var found = await Task.WhenAll(outboxes.Select(outbox => outbox.FindDueAsync(stop)))
                .ConfigureAwait(false);
            return found.SelectMany(topics => topics)
                .Select(due => new PendingWork(TryResolve(node, due.Topic), due.Description));
        });

    /// <summary>A service can get the node before the host has started its consumers.</summary>
    public static void AddStartTo(GossipNode node, Task started) => node.Idle.AddSource(
        () => started.IsCompleted ? [] : [new(null, "The host has not started its consumers.")]);

    private static TopicName? TryResolve(GossipNode node, string? topic)
    {
        try
        {
            return topic is null ? null : node.Resolve(topic).Name;
        }
        catch (Exception e) when (e is GossipException or FormatException or ArgumentException)
        {
            // No consumer group can be waiting for a topic that the node does not know.
            return null;
        }
    }
}
