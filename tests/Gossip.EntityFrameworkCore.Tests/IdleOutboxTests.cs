using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.TestKit;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G45")]
public sealed class IdleOutboxTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private int _billed;
    private int _mailed;

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_wait_covers_the_outbox_and_what_handlers_add_to_it(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(NoPolling);
        await JoinGroupsAsync(app);

        for (var round = 1; round <= 5; round++)
        {
            await app.SaveAsync("tea");
            await app.Node.Groups.WaitUntilIdleAsync("orders", "billing").WaitAsync(Patience);
            Assert.Equal((2 * round) - 1, _billed);

            await app.SaveAsync("milk");
            await app.Node.WaitUntilIdleAsync(Patience);
            Assert.Equal(2 * round, _mailed);
        }
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_delayed_row_is_published_when_the_clock_is_advanced(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var clock = new TestClock();
        var app = await shop.StartAsync(FastPolling, all => all.AddSingleton<TimeProvider>(clock));
        await JoinGroupsAsync(app);
        await app.SaveAsync("tea", new() { Delay = TimeSpan.FromDays(30) });

        clock.Advance(TimeSpan.FromDays(29));
        await app.Node.WaitUntilIdleAsync(Patience);
        Assert.Equal(0, _billed);
        clock.Advance(TimeSpan.FromDays(2));
        await app.Node.WaitUntilIdleAsync(Patience);

        Assert.Equal(1, _mailed);
        Assert.Empty(app.Log.With("clock").Concat(app.Log.With("is behind")));
    }

    [Theory, On(Provider.Postgres), Row("G56")]
    public async Task Polls_have_a_parent_that_is_not_recorded(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var host = new NpgsqlConnectionStringBuilder(shop.Connection).Host;
        ConcurrentQueue<Activity> statements = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) =>
                ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                if (span.Tags.Any(tag => tag.Value == host))
                {
                    statements.Enqueue(span);
                }
            },
        };
        ActivitySource.AddActivityListener(listener);

        await shop.StartAsync(FastPolling);

        // The checks of the start run once, and may begin traces.
        await Cluster.UntilAsync(
            () => Task.FromResult(statements.ToArray().TakeLast(30)
                .Count(span => span.Parent?.Recorded == false) == 30),
            () => "Statements still begin traces.");
    }

    private async Task JoinGroupsAsync(ShopInstance app)
    {
        await app.Node.Groups.JoinAsync<string>("orders", "billing", async (_, _) =>
        {
            await app.SaveAsync("invoice", topic: "invoices");
            Interlocked.Increment(ref _billed);
        });
        await app.Node.Groups.JoinAsync<string>(
            "invoices", "mail", (_, _) => Task.FromResult(Interlocked.Increment(ref _mailed)));
    }
}
