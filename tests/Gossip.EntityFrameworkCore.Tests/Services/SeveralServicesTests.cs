using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors;
using Gossip.Tests;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G45")]
public sealed class SeveralServicesTests
{
    private const int Rounds = 12;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public async Task One_wait_covers_a_chain_through_three_services()
    {
        await using var chain = new ServiceChain("shop");
        await chain.StartAsync();

        for (var round = 0; round < Rounds; round++)
        {
            chain.ShippingTime = ShippingTimeIn(round);
            await chain.PlaceAsync($"{round}");
            await chain.Hosts.WaitUntilIdleAsync();
            Assert.Equal([$"{round}"], TakeOrders(chain).Where(order => order != "night"));
        }

        Assert.All(chain.Files, name => Assert.Contains(".db", name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task One_wait_covers_the_chains_that_the_clock_has_started()
    {
        await using var chain = new ServiceChain("shop");

        // The clock keeps running, and must not pass the time of the nightly job by itself.
        chain.Hosts.Clock.Advance((1.5 * Day) - chain.Hosts.Clock.GetUtcNow().TimeOfDay);
        await chain.StartAsync();

        for (var round = 0; round < Rounds; round++)
        {
            chain.ShippingTime = ShippingTimeIn(round);
            await chain.PlaceAsync("row", Day / 2);
            await chain.ScheduleAsync("schedule", Day / 2);
            await chain.Hosts.WaitUntilIdleAsync();
            Assert.Empty(TakeOrders(chain));

            chain.Hosts.Clock.Advance(Day);
            await chain.Hosts.WaitUntilIdleAsync();
            Assert.Equal(["night", "row", "schedule"], TakeOrders(chain).Order());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_trace_has_the_whole_chain_with_its_baggage(bool isScheduled)
    {
        const string Tenant = "a=b, c:ü";
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == GossipNode.TraceSourceName,
            Sample = (ref span) => span.Name.Contains(" traced.", StringComparison.Ordinal)
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var chain = new ServiceChain("traced");
        chain.Hosts.Clock.Advance((1.125 * Day) - chain.Hosts.Clock.GetUtcNow().TimeOfDay);
        await chain.StartAsync();

        using var request = new Activity("request").AddBaggage("tenant", Tenant).Start();
        var delay = TimeSpan.FromHours(1);
        await (isScheduled ? chain.ScheduleAsync("tea", delay) : chain.PlaceAsync("tea", delay));
        request.Stop();
        chain.Hosts.Clock.Advance(2 * delay);
        await chain.Hosts.WaitUntilIdleAsync();

        Assert.Equal(("tea", Tenant), Assert.Single(chain.Completed));
        string[] expected =
        [
            isScheduled ? "publish placed" : "create placed", "publish placed", "process placed",
            "create paid", "publish paid", "process paid", "request ship", "process ship",
            "create shipped", "publish shipped", "process shipped",
        ];
        var names = spans.Select(
            span => span.DisplayName.Replace("traced.", "", StringComparison.Ordinal));
        Assert.Equal(expected, names);
        var ids = spans.Append(request).Select(span => span.SpanId).ToList();
        Assert.All(spans, span =>
        {
            Assert.Equal(request.TraceId, span.TraceId);
            Assert.Contains(span.ParentSpanId, ids);
            Assert.Equal("step", span.GetTagItem("messaging.gossip.message.type"));
            Assert.Null(span.TraceStateString);
        });
    }

    /// <summary>A slow step outlasts the time in which a group reports its progress.</summary>
    private static TimeSpan ShippingTimeIn(int round) =>
        TimeSpan.FromSeconds(round % 6 == 1 ? 2 : 0);

    private static List<string> TakeOrders(ServiceChain chain)
    {
        List<string> orders = [.. chain.Completed.Select(completed => completed.Order)];
        chain.Completed.Clear();
        return orders;
    }
}
