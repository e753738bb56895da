using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Gossip.Tests.Releases;

/// <summary>
/// Relays the waiting outbox rows of a hub fixture, and passes all messages through its inbox. The
/// release writer compiles this file against 0.3.0 and later releases.
/// </summary>
internal static class ReleaseSales
{
    public const string Feature = "ef-core";
    public const string Topic = "sales";
    public const string DelayedTopic = "follow-ups";
    public const string Consumer = "billing";
    public const string PartitionKey = "customer-7";

    public static async Task<List<string>> ContinueAsync(ReleaseHub hub)
    {
        await using var app = new ReleaseApplication(hub);
        var db = app.Db;
        await db.Database.MigrateAsync();

        // A new row waits behind a failed one of its key only if both have the same hash.
        db.Publish(Topic, "new", new() { MessageId = "new", PartitionKey = PartitionKey });
        await db.SaveChangesAsync();
        var rows = await db.Set<OutboxMessage>().OrderBy(row => row.Id).ToListAsync();
        var lines = rows.ConvertAll(row => $"row {row.MessageId} key-hash={row.KeyHash}");

        await app.StartRelayAsync();
        await app.WaitForRowsAsync(1);
        lines.Add($"row {(await db.Set<OutboxMessage>().SingleAsync()).MessageId} keeps waiting");
        foreach (var message in await ReleaseHub.ReadUntilAsync(app.Node, Topic, "new"))
        {
            var isHandled = await db.HandleOnceAsync(Consumer, message, () => { });
            lines.Add($"{(isHandled ? "handles" : "skips")} {ReleaseHub.Describe(message)}");
        }

        var delayed = await ReleaseHub.ReadUntilAsync(app.Node, DelayedTopic, "due");
        return [.. lines, .. delayed.Select(message => $"relays {ReleaseHub.Describe(message)}")];
    }
}
