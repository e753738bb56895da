using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Storage;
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
    public async Task Reading_a_vacant_seat_logs_no_connection_to_its_former_instance()
    {
        await using var shop = await CreateAsync(server);
        var vacant = await shop.LeaveInVacantSeatAsync(
            async node => await node.PublishAsync(Topic, new Order(1)));
        var log = new LoggedWarnings { Level = LogLevel.Information };
        await using var later = new Instances(shop.Database) { Warnings = log };

        var reader = await later.StartAsync();
        await UntilAsync(() => log.With($"vacant seat {vacant}").Length > 0, "the seat is unread");
        await UntilAsync(() => reader.Peers().IsEmpty, "the vacant seat is still a peer");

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
    public async Task A_seat_is_deleted_after_a_day_once_its_messages_are_read()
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
        Assert.Equal(tables - SeatSchema.StoreTables.Length, await shop.CountTablesAsync());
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
    public async Task A_seat_of_an_earlier_release_is_read_as_it_is_and_migrated_only_when_taken()
    {
        const int Count = 600;
        await using var shop = await CreateAsync(server);
        var older = await shop.LeaveInVacantSeatAsync(async node =>
        {
            for (var number = 1; number <= Count; number++)
            {
                await node.PublishAsync(Topic, new Order(number));
            }
        });
        var tablesOfOlder = $"gossip_seats.seat{older}_";
        await shop.QueryAsync($"""
            DROP TABLE {tablesOfOlder}entry_ages, {tablesOfOlder}clock_leaps;
            UPDATE {tablesOfOlder}meta SET value = '12' WHERE key = 'schema';
            UPDATE gossip_seats.seats SET format = 12 WHERE id = {older}
            """);
        var (tables, before) = (await shop.CountTablesAsync(), await DescribeAsync());

        var reader = await shop.StartAsync();

        Assert.Equal(Enumerable.Range(1, Count), await ReadAsync(reader, Count));
        await UntilAsync(
            () => reader.Seats!.View is var view && view.Readings.ContainsKey(older)
                && view.List.Find(older)!.IsReleased && !reader.Problems.Read().Any(),
            "the seat is not read");
        Assert.Equal((tables, before), (await shop.CountTablesAsync(), await DescribeAsync()));
        var taker = await shop.StartAsync();
        Assert.Equal((older, Count), (SeatOf(taker), await CountAsync(taker)));
        Assert.StartsWith($"{PostgresSchema.Version} ", await DescribeAsync());

        async Task<string> DescribeAsync() => (string)(await shop.QueryAsync($"""
            SELECT format || ' ' || (SELECT string_agg(key || coalesce(value, ''), ' ' ORDER BY key)
                FROM {tablesOfOlder}meta)
            FROM gossip_seats.seats WHERE id = {older}
            """))!;
    }

    [StoreFact]
    public async Task A_backup_that_blocks_a_deletion_does_not_hold_up_the_reading_of_another_seat()
    {
        await using var shop = await CreateAsync(server);
        var (stays, old, leaves) =
            (await shop.StartAsync(), await shop.StartAsync(), await shop.StartAsync());
        await stays.JoinAsync(new(Topic));
        await old.DisposeAsync();
        await using var backup = new NpgsqlConnection(shop.Database);
        await backup.OpenAsync();
        await using var locking = new NpgsqlCommand(
            $"BEGIN; LOCK gossip_seats.seat{SeatOf(old)}_topics IN ACCESS SHARE MODE", backup);
        await locking.ExecuteNonQueryAsync();
        await shop.AgeAsync(SeatOf(old), "25 hours");
        await UntilAsync(() => stays.Problems.Read().Any(), "the deletion has not failed");

        await leaves.PublishAsync(Topic, new Order(1));
        await leaves.DisposeAsync();

        await UntilAsync(
            () => stays.Seats!.View.Readings.ContainsKey(SeatOf(leaves)), "the seat is not read");
        Assert.Equal(3, await shop.CountSeatsAsync());
        await backup.CloseAsync();
        await Cluster.UntilAsync(
            async () => await shop.CountSeatsAsync() == 2, () => "the seat remains");
    }

    [StoreFact]
    public async Task A_vacant_seat_whose_key_cannot_be_read_is_reported_and_its_messages_arrive()
    {
        await using var shop = await CreateAsync(server);
        var job = await shop.StartAsync(
            options => options with { ApplicationName = "job" },
            new() { KeyPassphrase = new("known only to the job") });
        await job.PublishAsync(Topic, new Order(1));
        await job.DisposeAsync();

        var service = await shop.StartAsync(options => options with { Topics = [new(Topic)] });

        Assert.Equal([1], await ReadAsync(service, 1));
        await UntilAsync(() => service.Problems.Read().Any(), "the reading has not failed");
        Assert.Contains(
            $"The vacant seat {SeatOf(job)} of 'job' cannot be read",
            Assert.Single(service.Problems.Read()).Message);
        await shop.QueryAsync($"DELETE FROM gossip_seats.seats WHERE id = {SeatOf(job)}");
        await UntilAsync(() => !service.Problems.Read().Any(), "the problem remains");
    }

    private static Task Done => Task.CompletedTask;
}
