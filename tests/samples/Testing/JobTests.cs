using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.TestKit;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Testing;

public sealed record CloseDay(DateTimeOffset At);

public sealed class DayCloser(ConcurrentQueue<CloseDay> closed) : IMessageHandler<CloseDay>
{
    public async Task HandleAsync(Message<CloseDay> message, CancellationToken cancellationToken) =>
        closed.Enqueue(message.Value);
}

public class JobTests
{
    [Fact]
    public async Task One_instance_closes_each_day()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        cluster.Timeout = TimeSpan.FromMinutes(2);
        MoveToNoon(cluster.Clock);
        var closed = new ConcurrentQueue<string>();
        await cluster.JoinGroupAsync<string>(
            "jobs", "closer", async (day, _) => closed.Enqueue(day.Value));

        await cluster.DeclareRecurringMessageAsync("close", "0 2 * * *", "jobs", at => $"{at:O}");

        cluster.Clock.Advance(TimeSpan.FromDays(3));
        await cluster.WaitUntilIdleAsync();

        Assert.Equal(3, closed.Count);
    }

    [Fact]
    public async Task A_host_without_its_peers_runs_the_job_of_the_next_night()
    {
        var (clock, closed) = (new TestClock(), new ConcurrentQueue<CloseDay>());
        MoveToNoon(clock);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration
            .AddInMemoryCollection([new("Gossip:Bootstrap:0", "127.0.0.1:1")])
            .AddInMemoryCollection([new("Gossip:DataDirectory", "none")])
            .AddInMemoryCollection([new("Gossip:Bootstrap", "none"), new("Gossip:Listen", "none")]);
        builder.Services.AddSingleton(closed).AddSingleton<TimeProvider>(clock);
        var gossip = builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"));
        gossip.AddMessage<CloseDay>("close-day");
        gossip.WithConsumerGroup<DayCloser, CloseDay>(
            "billing/jobs", "day-closer", new() { Start = StartAt.Now });
        gossip.WithRecurringMessage(
            "close-day", "0 4 * * *", "Europe/Oslo", topic: "billing/jobs", at => new CloseDay(at));
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();

        clock.Advance(TimeSpan.FromDays(1));
        await node.WaitUntilIdleAsync(TimeSpan.FromMinutes(2));

        var time = Assert.Single(closed).At;
        Assert.Equal(4, TimeZoneInfo.ConvertTimeBySystemTimeZoneId(time, "Europe/Oslo").Hour);
        Assert.Empty(node.Peers());
        await host.StopAsync();
    }

    [Fact]
    public async Task A_connection_is_present_until_its_heartbeats_end()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var presence = await cluster[0].Node.OpenLatestAsync<string>("presence");
        var (room, connectionId, user) = ("lot-17", "c1", "ann");

        await presence.PutAsync(
            $"{room}/{connectionId}", user, new() { TimeToLive = TimeSpan.FromSeconds(90) });

        var present = await presence.ListAsync($"{room}/");
        var users = present.Select(connection => connection.Value).Distinct();

        Assert.Equal(["ann"], users);
        cluster.Clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(await presence.ListAsync($"{room}/"));
    }

    private static void MoveToNoon(TestClock clock) =>
        clock.Advance(TimeSpan.FromHours(36) - clock.GetUtcNow().TimeOfDay);
}
