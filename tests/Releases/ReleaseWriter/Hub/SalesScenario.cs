using Gossip.Actors;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using static Gossip.Tests.Releases.ReleaseSales;

namespace Gossip.Tests.Releases;

/// <summary>Writes the EF Core tables with an order token, inbox records and waiting rows.
/// </summary>
internal static class SalesScenario
{
    public static async Task WriteAsync(ReleaseHub hub)
    {
        await RelayAndHandleAsync(hub);
        await SaveWithoutRelayAsync(hub);
    }

    /// <summary>The idempotency key has another form for a message without a message id.</summary>
    private static async Task RelayAndHandleAsync(ReleaseHub hub)
    {
        await using var app = new ReleaseApplication(hub);
        await app.Db.Database.MigrateAsync();
        await app.StartRelayAsync();
        await app.Node.PublishAsync(Topic, "handled without an id");
        app.Db.Publish(Topic, "handled", new() { MessageId = "handled" });
        await app.Db.SaveChangesAsync();
        await app.WaitForRowsAsync(0);
        foreach (var message in await ReleaseHub.ReadUntilAsync(app.Node, Topic, "handled"))
        {
            await app.Db.HandleOnceAsync(Consumer, message, () => { });
        }
    }

    private static async Task SaveWithoutRelayAsync(ReleaseHub hub)
    {
        await using var app = new ReleaseApplication(hub);
        var db = app.Db;

        // A relay that fails before it deletes a row leaves both the message and the row.
        var repeated = new PublishOptions { MessageId = "repeated" };
        await app.Node.PublishAsync(Topic, "already published", repeated);
        db.Publish(Topic, "already published", repeated);

        db.Publish(Topic, "waiting", new()
        {
            MessageId = "waiting",
            Subject = "sales.paid",
            PartitionKey = PartitionKey,
            Headers = new Dictionary<string, string> { ["to"] = "Zoë" },
            TimeToLive = TimeSpan.FromDays(1),
        });
        db.Publish(
            DelayedTopic, "due", new() { MessageId = "due", Delay = TimeSpan.FromMinutes(30) });
        db.Publish(
            DelayedTopic, "not due", new() { MessageId = "not-due", Delay = TimeSpan.FromDays(9) });
        await db.SaveChangesAsync();
    }
}
