using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>Continues a consumer group of a hub fixture that has a start and attempts.</summary>
internal static class ReleaseGroups
{
    public const string Feature = "groups";
    public const string Topic = "jobs";
    public const string Group = "retrying";

    /// <summary>The retry delay outlasts the writer's run, and is over when tests begin.</summary>
    public static ConsumerGroupOptions Options { get; } = new()
    {
        RetryDelay = TimeSpan.FromMinutes(10),
        MaxRetryDelay = TimeSpan.FromMinutes(10),
        JoinTimeout = TimeSpan.Zero,
        LeaveTimeout = TimeSpan.Zero,
        AckTimeout = Timeout.InfiniteTimeSpan,
    };

    public static async Task<List<string>> ContinueAsync(ReleaseHub hub)
    {
        await using var node = await hub.StartAsync();
        await ReleaseHub.UntilAsync(
            "the group is listed", () => node.Groups.Find(Topic, Group) is not null);
        var groups = node.Groups.List().Where(group => group.Topic == Topic).ToList();

        await using var worker = await node.Groups.JoinAsync(Topic, Group, Options);
        var fetched = await worker.FetchAsync(10, ReleaseHub.Patience);
        return
        [
            .. groups.Select(group => $"group {group.Name}"),
            .. fetched.Select(job => $"'{ReleaseOrders.TextOf(job)}' attempt={job.Attempt}"),
        ];
    }
}
