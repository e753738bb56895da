namespace Gossip.Tests.Releases;

/// <summary>Lets the delayed messages of a hub fixture become due.</summary>
internal static class ReleaseDelayed
{
    public const string Feature = "delayed";
    public const string Topic = "reminders";

    /// <summary>The text of the message that is due after all others.</summary>
    public const string Last = "last";

    /// <summary>This moves the hub's clock forward.</summary>
    public static async Task<List<string>> ContinueAsync(ReleaseHub hub)
    {
        List<string> lines = [];
        await using (var early = await hub.StartAsync())
        {
            var wasWaiting = await early.CancelDelayedAsync(Topic, "unwanted");
            lines.Add($"'unwanted' was waiting: {wasWaiting}");

            // The fixtures of 0.3.0 have no delay keys, so their reports lack this line.
            if (await early.CancelDelayedAsync(Topic, "key/unwanted"))
            {
                lines.Add("'key/unwanted' was waiting");
            }

            await early.PublishAsync(Topic, "nothing is due yet", new() { MessageId = "marker" });
        }

        hub.Clock = new(TimeSpan.FromHours(6));

        // A restored node waits for its absent members for a multiple of this time.
        var times = hub.Options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(50) };
        await using var node = await hub.StartAsync(hub.Options with { Times = times });
        var messages = await ReleaseHub.ReadUntilAsync(node, Topic, Last);
        return [.. lines, .. messages.Select(ReleaseHub.Describe)];
    }
}
