using Gossip.Actors;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>These tests stop the server, so they have one of their own.</summary>
[Row("G43")]
[Slow]
public sealed class SeatOutageTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task Instances_keep_their_seats_and_memory_topics_through_a_restart_of_the_server()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await shop.StartAsync(), await shop.StartAsync());
        await one.PublishAsync(Topic, new Order(1));
        await one.PublishAsync("memory:live", new Order(1));
        await ReadAsync(other, 1);
        await ReadAsync(other, 1, "memory:live");

        await server.KillAsync();
        try
        {
            await UntilAsync(() => !other.Readiness.Known.IsEmpty, "An idle instance is ready.");
            await Assert.ThrowsAsync<GossipException>(() => one.PublishAsync(Topic, new Order(2)));
            await one.PublishAsync("memory:live", new Order(3));
            Assert.Contains(3, await ReadAsync(other, 2, "memory:live"));
        }
        finally
        {
            await server.StartAsync();
        }

        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => one.PublishAsync(Topic, new Order(4)))
                is null,
            () => "publishing still fails");
        Assert.Equal([1, 4], await ReadAsync(other, 2));
        Assert.False(one.Seats!.Lost.IsCompleted || other.Seats!.Lost.IsCompleted);
        Assert.Equal(2, await shop.CountSeatsAsync());
    }

    [StoreFact]
    public async Task Memory_topics_and_requests_can_be_used_for_the_first_time_in_an_outage()
    {
        await using var shop = await CreateAsync(server);
        var one = await shop.StartAsync();
        var other = await shop.StartAsync(options => options with { ApplicationName = "prices" });
        await other.StartResponderAsync<Order, Order>(
            "prices", (request, _) => Task.FromResult(request.Value));
        await UntilAsync(() => one.Seats!.View.Connected.Count > 0, "They are not connected.");

        await server.KillAsync();
        try
        {
            await Assert.ThrowsAsync<GossipException>(() => one.PublishAsync(Topic, new Order(0)));
            Assert.Equal(new(1), await one.RequestAsync<Order, Order>("prices", new(1)));
            await one.PublishAsync("memory:live", new Order(2));
            Assert.Equal([2], await ReadAsync(other, 1, "memory:live"));
        }
        finally
        {
            await server.StartAsync();
        }

        var stored = $"SELECT count(*) FROM gossip_seats.seat_topics WHERE seat = {SeatOf(one)} "
            + "AND name IN ('prices', 'memory:live')";
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync(stored) is 2L, () => "The joins are not stored.");
    }

    [StoreFact]
    public async Task Connections_that_open_together_after_a_restart_replace_only_the_old_ones()
    {
        var connections = new PostgresConnections(new(server.DefaultDatabase));
        using var old = connections.Open("");
        await server.KillAsync();
        await server.StartAsync();

        // The lock holds back each answer, so that all connections learn their server together.
        await using var holder = new NpgsqlConnection($"{server.DefaultDatabase};Pooling=false");
        await holder.OpenAsync();
        await using var hold = new NpgsqlCommand("SELECT pg_advisory_lock(7)", holder);
        await hold.ExecuteNonQueryAsync();
        var opening = Enumerable.Range(0, 16).Select(_ => Task.Factory.StartNew(
            () => connections.Open("SELECT pg_advisory_lock_shared(7)"), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToArray();
        await using var waiting =
            new NpgsqlCommand("SELECT count(*) FROM pg_locks WHERE NOT granted", holder);
        await Cluster.UntilAsync(
            async () => await waiting.ExecuteScalarAsync() is 16L, () => "They are not waiting.");
        await holder.CloseAsync();

        var opened = await Task.WhenAll(opening);
        var usable = opened.Count(connection => connection.IsUsable);
        Array.ForEach(opened, connection => connection.Dispose());
        Assert.Equal(opened.Length, usable);
        Assert.True(old.IsAbandoned);
    }

    [StoreFact]
    public async Task An_idle_instance_notices_that_the_server_has_lost_its_last_commit()
    {
        await using var shop = await CreateAsync(server);
        var node = await shop.StartAsync();
        await node.PublishAsync(Topic, new Order(1));

        // The writer finds another mark than its last one, as it does after a failover.
        await shop.QueryAsync($"""
            BEGIN; LOCK gossip_seats.meta;
            UPDATE gossip_seats.meta SET value = 'earlier'
                WHERE seat = {SeatOf(node)} AND key = 'commit';
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity
                WHERE application_name LIKE 'gossip-%' AND datname = current_database();
            COMMIT
            """);

        await node.Seats!.Lost.WaitAsync(TimeSpan.FromMinutes(2));
        await Assert.ThrowsAsync<GossipException>(() => node.PublishAsync(Topic, new Order(2)));
    }
}
