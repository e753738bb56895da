using System.Collections.Concurrent;
using Gossip.Actors.Api.Contracts;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

[Row("G43")]
[Slow]
public sealed class VacantSeatTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task A_vacant_seat_is_no_peer_but_its_next_instance_is()
    {
        await using var shop = await CreateAsync(server);
        var vacant = await shop.LeaveInVacantSeatAsync(
            async node => await node.PublishAsync(Topic, new Order(1)));
        var log = new LoggedWarnings { Level = LogLevel.Information };
        await using var later = new Instances(shop.Database) { Warnings = log };

        var reader = await later.StartAsync();
        Assert.Equal([1], await ReadAsync(reader, 1));

        Assert.Empty(reader.Peers());
        Assert.Empty(log.With("Connected to"));
        Assert.Empty(log.With("Disconnected from"));

        // The instance that takes the seat has the same key, and is a real peer.
        var next = await shop.StartAsync();
        Assert.Equal(vacant, SeatOf(next));
        await UntilAsync(() => log.With("Connected to").Length > 0, "no connection is logged");
    }

    [StoreFact]
    public async Task A_new_instance_starts_with_the_messages_values_and_progress_of_a_vacant_seat()
    {
        await using var shop = await CreateAsync(server);
        var vacant = await shop.LeaveInVacantSeatAsync(async node =>
        {
            await node.PublishManyAsync(Topic, [new Order(1), new Order(2)]);
            await using (await node.Groups.JoinAsync<Order>(Topic, "mail", (_, _) => Done))
            {
                await node.Groups.WaitUntilIdleAsync(Topic, "mail");
            }

            await node.PublishAsync(Topic, new Order(3));
            var prices = await node.OpenLatestAsync<Order>("prices", new() { KeepBytes = 12345 });
            await prices.PutAsync("tea", new(7));
        });

        var next = await shop.StartAsync();

        Assert.NotEqual(vacant, SeatOf(next));
        Assert.Equal(3, await CountAsync(next));
        var latest = next.Latest.Find(next.GetTopic(new("prices")).Id);
        Assert.Equal(12345, latest?.Compactor.Options.KeepBytes);
        var handled = new ConcurrentQueue<int>();
        await using var worker = await next.Groups.JoinAsync<Order>(Topic, "mail", (message, _) =>
        {
            handled.Enqueue(message.Value.Number);
            return Done;
        });
        await next.Groups.WaitUntilIdleAsync(Topic, "mail");
        Assert.Equal([3], handled);
        var values = await next.OpenLatestAsync<Order>("prices");
        Assert.Equal(new(7), (await values.GetAsync("tea"))?.Value);
        await UntilAsync(() => next.Peers().IsEmpty, "the vacant seat is still a peer");
        Assert.Empty(await next.CheckAsync());
        Assert.Empty(next.Problems.Read());
    }

    [StoreFact]
    public async Task A_schedule_and_a_cancellation_in_a_vacant_seat_both_count()
    {
        await using var shop = await CreateAsync(server);
        var (first, second) = (await shop.StartAsync(), await shop.StartAsync());
        var hour = TimeSpan.FromHours(1);
        await first.PublishAsync(Topic, new Order(1), new() { Delay = hour, MessageId = "1" });
        await Cluster.UntilAsync(
            async () => (await second.TopicsAsync()).Any(topic => topic.Statistics.Payloads > 0),
            () => "the schedule has not arrived");
        await second.DisposeAsync();
        Assert.True(await first.CancelDelayedAsync(Topic, "1"));
        await first.PublishAsync(Topic, new Order(2), new() { Delay = hour });
        await first.DisposeAsync();
        await shop.AgeAsync(SeatOf(first), "1 hour");

        var later = new ShiftedClock { Shift = TimeSpan.FromMinutes(70) };
        var next = await shop.StartAsync(time: later);

        Assert.Equal(SeatOf(second), SeatOf(next));
        Assert.Equal([2], await ReadAsync(next, 1));
    }

    [StoreFact]
    public async Task A_running_service_reads_the_seat_that_a_job_of_another_service_has_left()
    {
        await using var shop = await CreateAsync(server);
        var job = await shop.StartAsync(options => options with { ApplicationName = "job" });
        await job.PublishAsync(Topic, new Order(1));
        await job.PublishAsync("private-to-job", new Order(2));
        await job.DisposeAsync();

        var service = await shop.StartAsync();
        Assert.NotEqual(SeatOf(job), SeatOf(service));
        Assert.Null(service.Find(new(Topic)));
        await service.JoinAsync(new(Topic));

        Assert.True(await service.WaitForCatchUpAsync(Topic));
        Assert.Equal(1, await CountAsync(service));
        Assert.Null(service.Find(new("private-to-job")));
    }

    [StoreFact]
    public async Task A_seat_is_deleted_after_a_day_and_its_messages_stay()
    {
        await using var shop = await CreateAsync(server);
        var vacant =
            await shop.LeaveInVacantSeatAsync(node => node.PublishAsync(Topic, new Order(1)));
        var tables = await shop.CountTablesAsync();
        await shop.AgeAsync(vacant, "25 hours");

        var next = await shop.StartAsync();

        await Cluster.UntilAsync(
            async () => await shop.CountSeatsAsync() == 1, () => "the seat remains");
        Assert.Equal(1, await CountAsync(next));
        Assert.Equal(tables, await shop.CountTablesAsync());
    }

    [StoreFact]
    public async Task A_seat_of_a_newer_release_is_neither_taken_nor_deleted_but_reported()
    {
        await using var shop = await CreateAsync(server);
        var newer = await shop.StartAsync();
        await newer.DisposeAsync();
        await shop.AgeAsync(SeatOf(newer), "25 hours");
        await shop.QueryAsync("UPDATE gossip_seats.seats SET format = format + 1");

        var older = await shop.StartAsync();

        Assert.NotEqual(SeatOf(newer), SeatOf(older));
        Assert.Equal(NodeProblemCodes.SeatTooNew, Assert.Single(older.Problems.Read()).Code);
        Assert.Equal(2, await shop.CountSeatsAsync());
    }

    [StoreFact]
    public async Task A_running_backup_holds_up_neither_a_new_seat_nor_the_deletion_of_one()
    {
        await using var shop = await CreateAsync(server);
        var (stays, old) = (await shop.StartAsync(), await shop.StartAsync());
        await stays.JoinAsync(new(Topic));
        await old.PublishAsync(Topic, new Order(1));
        await old.DisposeAsync();
        var tables = await shop.QueryAsync(
            "SELECT string_agg('gossip_seats.' || tablename, ', ') FROM pg_tables "
            + "WHERE schemaname = 'gossip_seats'");
        await using var backup = new NpgsqlConnection(shop.Database);
        await backup.OpenAsync();
        await using var locking = new NpgsqlCommand(
            $"BEGIN ISOLATION LEVEL REPEATABLE READ; LOCK {tables} IN ACCESS SHARE MODE; SELECT 1",
            backup);
        await locking.ExecuteNonQueryAsync();

        await shop.AgeAsync(SeatOf(old), "25 hours");

        await Cluster.UntilAsync(
            async () => await shop.CountSeatsAsync() == 1, () => "the seat remains");
        Assert.Equal([1], await ReadAsync(await shop.StartAsync(), 1));
        Assert.Empty(stays.Problems.Read());
    }

    [StoreFact]
    public async Task The_messages_of_a_vacant_seat_arrive_without_the_passphrase_of_its_key()
    {
        await using var shop = await CreateAsync(server);
        var job = await shop.StartAsync(
            options => options with { ApplicationName = "job" },
            new() { KeyPassphrase = new("known only to the job") });
        await job.PublishAsync(Topic, new Order(1));
        await job.DisposeAsync();

        var service = await shop.StartAsync(options => options with { Topics = [new(Topic)] });

        Assert.Equal([1], await ReadAsync(service, 1));
        Assert.Empty(await service.CheckAsync());
        Assert.Empty(service.Problems.Read());
    }

    private static Task Done => Task.CompletedTask;
}
