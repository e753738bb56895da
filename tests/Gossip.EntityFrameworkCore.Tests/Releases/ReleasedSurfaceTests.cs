using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Releases;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>
/// Checks that the outbox still reports what the last release did, and writes its rows as every
/// release did.
/// </summary>
[Slow]
public sealed class ReleasedSurfaceTests
{
    [Fact]
    public async Task Released_metrics_and_health_checks_of_the_outbox_still_exist()
    {
        await using var shop = await Shop.CreateAsync(null);
        var app = await shop.StartAsync();

        // The relay creates its metrics before it publishes anything.
        await app.SaveAsync("text");
        await shop.WaitForRowsAsync(0);
        var health = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        string[] items =
        [
            .. InstrumentSurface.List(app.Node),
            .. from check in health.Entries
               from tag in check.Value.Tags
               select $"health check {check.Key} with the tag {tag}",
        ];

        var ofOutbox = items.Where(item => item.Contains("outbox", StringComparison.Ordinal));
        ShownNames.AssertNoneIsMissing("outbox", ofOutbox);
    }

    [Fact]
    public async Task A_delay_key_is_stored_in_the_released_columns()
    {
        await using var shop = await Shop.CreateAsync(null);
        await using var db = shop.Add().Open();
        db.Publish("orders", "text", new() { Delay = TimeSpan.FromDays(1), DelayKey = "set" });
        db.CancelDelayed("orders", "canceled");

        var rows = db.ChangeTracker.Entries<OutboxMessage>().Select(entry => entry.Entity).Select(
            row => $"MessageId={row.MessageId} KeyHash={row.KeyHash} NotBefore={row.NotBefore}");

        ReleasedItems.AssertNoneIsMissing("outbox-keys", rows, ReleaseLists.FirstWithFormats);
    }

    [Fact]
    public void The_marks_of_stopped_relays_and_published_rows_are_written_as_before()
    {
        string[] marks =
        [
            $"owner: {StopMark.Naming("did:key:node")}",
            $"last error: {PublishedMark.Create(version: null)}",
            $"last error: {PublishedMark.Create(version: 7)}",
        ];

        ReleasedItems.AssertNoneIsMissing("outbox-marks", marks, ReleaseLists.FirstWithSeats);
    }
}
