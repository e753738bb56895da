using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Gossip.Tests.Seats;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>Runs on other releases of PostgreSQL, which <c>.ci/postgres</c> installs.</summary>
[Row("G56")]
[Slow]
public sealed class PostgresVersionTests : IAsyncLifetime
{
    private PostgresServer? _server;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _server?.DisposeAsync() ?? Task.CompletedTask;

    [VersionFact(11)]
    public async Task An_older_server_is_refused_with_the_version_that_works()
    {
        await using var shop = await Instances.CreateAsync(await StartAsync(11));

        foreach (var options in BothSettingsOf(shop))
        {
            var refusal =
                await Assert.ThrowsAsync<GossipException>(() => shop.StartAsync(_ => options));
            Assert.Contains("to PostgreSQL 12 or later", refusal.Message, StringComparison.Ordinal);
        }
    }

    [VersionFact(12)]
    public async Task The_oldest_server_that_the_manual_names_keeps_messages_and_events()
    {
        Assert.Contains(
            "Use PostgreSQL 12 or later", SourceTree.Read("docs/reference/postgresql.md"),
            StringComparison.Ordinal);
        await using var shop = await Instances.CreateAsync(await StartAsync(12));

        foreach (var options in BothSettingsOf(shop))
        {
            var first = await shop.StartAsync(_ => options);
            await first.PublishAsync(Instances.Topic, new Order(1));
            var actor = await first.AttachAsync(Instances.Topic, "writer", () => new EventWriter());
            Assert.Equal("stored", await EventWriter.WriteAsync(actor));
            if (options.SharedDatabase is null)
            {
                await first.DisposeAsync();
            }

            Assert.Equal([1], await Instances.ReadAsync(await shop.StartAsync(_ => options), 1));
        }
    }

    /// <summary>Before PostgreSQL 17, the queue always has 8 GB.</summary>
    [VersionFact(18)]
    public async Task Packets_pass_again_after_the_queue_of_notifications_was_full()
    {
        var server = await StartAsync(18);
        await server.ConfigureAsync("max_notify_queue_pages", "64");
        await server.KillAsync();
        await server.StartAsync();
        var database = new SeatedDatabase(new(new(server.DefaultDatabase)), instance: 1);
        var received = new TaskCompletionSource<byte[]>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        await using var blocker = new NpgsqlConnection($"{server.DefaultDatabase};Pooling=false");
        await blocker.OpenAsync();
        await RunAsync("LISTEN other");
        await RunAsync("BEGIN");
        using (var channel = await OpenAsync())
        {
            var full = await Assert.ThrowsAsync<StoreException>(async () =>
            {
                for (var page = 0; page < 100; page++)
                {
                    await channel.SendAsync([new(2, new byte[IPacketChannel.PacketBytesMax])]);
                }
            });
            Assert.Contains("End the session", full.Message, StringComparison.Ordinal);
        }

        await server.QueryAsync($"SELECT pg_terminate_backend({blocker.ProcessID}, 120000)");

        // A link opens a new channel after each failure.
        await Cluster.UntilAsync(
            async () =>
            {
                using var channel = await OpenAsync();
                if (await Record.ExceptionAsync(() => channel.SendAsync([new(1, [7])])) is not null)
                {
                    return false;
                }

                await received.Task.WaitAsync(TimeSpan.FromMinutes(2), TimeProvider.System);
                return true;
            },
            () => "The queue is still full.");
        Assert.Equal([7], await received.Task);

        Task<IPacketChannel> OpenAsync() => PostgresPacketChannel.OpenAsync(
            database, [1, 2, 3], instance: 1, packet => received.TrySetResult(packet));

        async Task RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, blocker);
            await command.ExecuteNonQueryAsync();
        }
    }

    private static GossipOptions[] BothSettingsOf(Instances shop) =>
    [
        shop.Options,
        new() { Database = shop.Database, Listen = "127.0.0.1:0", Times = RigDefaults.Times },
    ];

    private static string FolderOf(int version) =>
        $"{SourceTree.Root}/artifacts/postgres/{version}/bin";

    private async Task<PostgresServer> StartAsync(int version)
    {
        _server = new() { Installation = FolderOf(version) };
        await _server.InitializeAsync();
        return _server;
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class VersionFactAttribute : FactAttribute
    {
        public VersionFactAttribute(int version) => Skip = Directory.Exists(FolderOf(version))
            ? null
            : $"PostgreSQL {version} is not installed. Run: .ci/postgres";
    }
}
