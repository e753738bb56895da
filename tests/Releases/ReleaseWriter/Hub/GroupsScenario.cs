using Gossip.Actors;
using static Gossip.Tests.Releases.ReleaseGroups;

namespace Gossip.Tests.Releases;

/// <summary>
/// Writes a deleted consumer group, and one that began after the first message and has failed once
/// on the second.
/// </summary>
internal static class GroupsScenario
{
    public static async Task WriteAsync(GossipNode node)
    {
        await node.PublishAsync(Topic, "before the start");
        await node.Groups.ResetAsync(Topic, "deleted", StartAt.Now);
        await node.Groups.DeleteAsync(Topic, "deleted");

        await using var worker =
            await node.Groups.JoinAsync(Topic, Group, Options with { Start = StartAt.Now });
        await node.PublishAsync(Topic, "failing");
        var fetched = await worker.FetchAsync(10, ReleaseHub.Patience);
        await worker.RejectAsync(fetched.Select(job => job.Token), "The printer has no paper.");
    }
}
