using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Releases;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Starts applications on copies of a database that has pending work.</summary>
[Slow]
[Row("G53")]
public sealed class CopyTests(PostgresServer server) : DatabaseTests(server), IDisposable
{
    private const string WithoutSeats = "--exclude-schema=gossip_seats";

    private static readonly string[] Everything = ["new", "row", "stored"];

    private readonly PostgresServer _server = server;
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-ef-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [PostgresTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dump_in_staging_is_refused_until_it_is_cleared_or_kept(bool hasAkkaHosting)
    {
        var original = await CreateProductionAsync();
        var copy = await RestoreAsync(original);
        var staging = In("Staging", copy) with { HasAkkaHosting = hasAkkaHosting };
        var keeping = In("Staging", await RestoreAsync(original)) with
        {
            HasAkkaHosting = hasAkkaHosting,
        };

        var clear = await staging.FindRemedyAsync("Clear");

        Assert.Equal(["new"], await staging.WorkAsync(clear));
        Assert.Single(staging.Log.With("Its stored messages are deleted"));
        Assert.Single(staging.Log.With("cleared of 1 unpublished row"));
        const string Secret = "SELECT member_secret FROM gossip_seats.networks";
        Assert.NotEqual(await QueryAsync(original, Secret), await QueryAsync(copy, Secret));
        Assert.Null(await QueryAsync(copy, "SELECT 1 FROM gossip_seats.meta WHERE seat = 1"));
        Assert.Equal(1L, await QueryAsync(copy, "SELECT count(*) FROM gossip_seats.entries"));

        // The argument names one database, and works once.
        await keeping.RefuseAsync(clear);
        await staging.LeaveWorkAsync();
        Assert.Equal(Everything, await staging.WorkAsync(clear));
        Assert.Equal(Everything, await keeping.WorkAsync(await keeping.FindRemedyAsync("Keep")));
        Assert.Equal(["new"], await keeping.WorkAsync());
    }

    [PostgresTheory]
    [InlineData("Clear", false, new[] { "new" })]
    [InlineData("Keep", true, new[] { "new", "row" })]
    public async Task A_dump_without_the_seats_is_refused_for_its_outbox_before_the_node_runs(
        string verb, bool hasAkkaHosting, string[] expected)
    {
        var copy = await RestoreAsync(await CreateProductionAsync(), WithoutSeats);
        var staging = In("Staging", copy) with { HasAkkaHosting = hasAkkaHosting };

        var remedy = await staging.FindRemedyAsync(verb);

        // A node that has run has joined the topic of its consumer.
        Assert.Equal(0L, await QueryAsync(copy, "SELECT count(*) FROM gossip_seats.topics"));
        Assert.Equal(expected, await staging.WorkAsync(remedy));
    }

    [PostgresFact]
    public async Task Three_replicas_clear_a_copy_once()
    {
        var staging = In("Staging", await RestoreAsync(await CreateProductionAsync()));
        var clear = await staging.FindRemedyAsync("Clear");

        var replicas =
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => staging.StartAsync(clear)));
        await Task.WhenAll(replicas.Select(replica => replica.DisposeAsync().AsTask()));

        Assert.Empty(staging.Handled);
        Assert.Single(staging.Log.With("Its stored messages are deleted"));
        Assert.Single(staging.Log.With("unpublished row"));
        Assert.Equal(["new"], await staging.WorkAsync());
    }

    [PostgresFact]
    public async Task The_original_loses_nothing_to_a_mistake_and_restores_under_each_of_its_names()
    {
        var original = await CreateProductionAsync();
        var detour = DetourTo(original);
        foreach (var address in new[] { original, detour })
        {
            var refusal = await In("Staging", address).RefuseAsync(ClearOf(address));
            Assert.Contains("Nothing was deleted", refusal, StringComparison.Ordinal);
        }

        var restored = await RestoreAsync(original);
        Assert.Equal(Everything, await In("production", restored).WorkAsync(ClearOf(restored)));

        Assert.Equal(Everything, await In("Canary", detour).WorkAsync());
        Assert.Equal(["new"], await In("Canary", await RestoreAsync(original)).WorkAsync());
        Assert.Equal(["new"], await In("Production", await RestoreAsync(original)).WorkAsync());
    }

    [PostgresFact]
    public async Task An_original_in_use_is_recognized_after_a_restart_of_its_server()
    {
        const string Signs = """SELECT "OrderToken" FROM "GossipOutboxTopics" """;
        var original = await CreateDatabaseAsync();
        await using var production = await In("Production", original).StartAsync();
        var before = await QueryAsync(original, Signs);

        await _server.KillAsync();
        await UntilProblemAsync(production.Node, "cannot read its table");
        await _server.StartAsync();
        await Cluster.UntilAsync(
            async () => !Equals(before, await QueryAsync(original, Signs)), () => "No new record.");

        var detour = DetourTo(original);
        Assert.Matches("Nothing was deleted", await (In("Staging", detour) with { Node = new() })
            .RefuseAsync(ClearOf(detour)));
        await using var canary = await In("Canary", detour).StartAsync();
    }

    [PostgresFact]
    public async Task An_original_in_use_renews_its_signs_without_a_failure()
    {
        const string Signs = """SELECT "OrderToken" FROM "GossipOutboxTopics" """;
        var original = await CreateDatabaseAsync();
        await using var production = await In("Production", original).StartAsync();
        var signs = await QueryAsync(original, Signs);

        await QueryAsync(original, """UPDATE "GossipOutboxTopics" SET "OrderToken" = 'former'""");

        await Cluster.UntilAsync(
            async () => Equals(signs, await QueryAsync(original, Signs)), () => "No new record.");
    }

    [PostgresTheory]
    [InlineData("seats")]
    [InlineData("outbox")]
    [InlineData("store")]
    public async Task A_kept_copy_is_no_longer_accepted_under_the_name_of_the_original(string part)
    {
        var original = await CreateDatabaseAsync();
        await Use("Production", original).LeaveWorkAsync();
        var copy = await RestoreAsync(original);
        var staging = Use("Staging", copy);
        await staging.WorkAsync(await staging.FindRemedyAsync("Keep"));

        // Only one part of this dump has a record.
        var back = await RestoreAsync(copy, part switch
        {
            "seats" => "--schema=gossip_seats",
            "store" => "--schema=gossip",
            _ => WithoutSeats,
        });

        Assert.Matches("environment Staging,", await Use("Production", back).RefuseAsync());

        Deployment Use(string environment, string database) => In(environment, database) with
        {
            Node = part == "store"
                ? new() { Database = database, DataDirectory = PathOf(environment) }
                : new() { SharedDatabase = database },
        };
    }

    [PostgresFact]
    public async Task A_copy_that_is_found_by_a_running_relay_is_not_relayed_after_a_commit()
    {
        var database = await CreateDatabaseAsync();
        var staging = In("Staging", database);
        await using var instance = await staging.StartAsync();
        await Deployment.SaveAsync(instance.Host.Services, "before");
        await instance.Node.WaitUntilIdleAsync(Deployment.Patience);
        await QueryAsync(database, """
            UPDATE "GossipOutboxTopics" SET "Topic" = '*environment Production', "OrderToken" = 'x'
            WHERE "Topic" = '*environment Staging'
            """);
        await UntilProblemAsync(instance.Node, "--GossipClearCopy");
        var outbox = instance.Host.Services.GetRequiredKeyedService<DbOutbox>(typeof(ShopContext));

        await Deployment.SaveAsync(instance.Host.Services, "after");

        // A relay that the commit had woken would have had the time of two more polls.
        for (var polls = 0; polls < 2; polls++)
        {
            var last = outbox.Copies.FindRefusalAsync();
            await Cluster.UntilAsync(
                () => Task.FromResult(outbox.Copies.FindRefusalAsync() != last), () => "No poll.");
        }

        Assert.Equal(["before"], staging.Handled);
        Assert.Equal(1L, await QueryAsync(database, """SELECT count(*) FROM "GossipOutbox" """));
    }

    [PostgresFact]
    public async Task A_copy_that_is_restored_after_the_start_is_not_relayed()
    {
        var original = await CreateProductionAsync();
        var copy = await RestoreAsync(original, WithoutSeats, "--section=pre-data");
        await using var instance = await In("Staging", copy).StartAsync();
        await UntilProblemAsync(instance.Node, "as during a restore");

        await PostgresDump.SaveAsync(
            original, PathOf("rest.sql"), WithoutSeats, "--section=data", "--section=post-data");
        await PostgresDump.LoadAsync(copy, PathOf("rest.sql"));

        await UntilProblemAsync(instance.Node, "--GossipClearCopy");
        Assert.Equal(1L, await QueryAsync(copy, """SELECT count(*) FROM "GossipOutbox" """));
    }

    [PostgresFact]
    public async Task A_node_without_a_host_keeps_the_names_and_its_seat_is_not_cleared()
    {
        var copy = await RestoreAsync(await CreateProductionAsync());
        var options = new GossipOptions { SharedDatabase = copy, Listen = "127.0.0.1:0" };
        var staging = In("Staging", copy);
        staging = staging with { Node = staging.Node with { ApplicationName = "renamed" } };
        await using var hostless = await GossipNode.StartAsync(
            options with { ApplicationName = "tool" }, NullLoggerFactory.Instance,
            TimeProvider.System);

        var clear = await staging.FindRemedyAsync("Clear");

        Assert.Matches("in use by tool", await staging.RefuseAsync(clear));
        await hostless.DisposeAsync();
        await Cluster.UntilAsync(
            async () => await QueryAsync(copy, "SELECT 1 FROM pg_locks WHERE objsubid = 1") is null,
            () => "The node is still connected.");
        Assert.Equal(["new"], await staging.WorkAsync(clear));
    }

    [PostgresTheory]
    [InlineData("cf43580c/shared")]
    [InlineData("7d59997a/shared")]
    public async Task A_database_of_a_release_gets_the_name_of_its_first_environment(string name)
    {
        using var archive = new ReleaseArchive(name);
        var original = await CreateDatabaseAsync();
        await PostgresDump.LoadAsync(original, archive.FileOf("dump.sql"));
        var network = (string)(await QueryAsync(original, "TABLE gossip_seats.networks"))!;

        await (await Use("Production", original).StartAsync()).DisposeAsync();

        // Without the tables of the outbox, only the seats can be refused.
        var copy = await RestoreAsync(original, "--schema=gossip_seats");
        Assert.Matches("environment Production", await Use("Staging", copy).RefuseAsync());

        Deployment Use(string environment, string database) => In(environment, database) with
        {
            HasConsumer = false,
            Node = new() { SharedDatabase = database, Network = network },
        };
    }

    [PostgresTheory]
    [InlineData("Clear", new[] { "new" })]
    [InlineData("Keep", new[] { "new", "row", "stored" })]
    public async Task The_store_of_one_node_is_refused_too(string verb, string[] expected)
    {
        var original = await CreateDatabaseAsync();
        await Use("Production", original).LeaveWorkAsync();
        var staging = Use("Staging", await RestoreAsync(original));

        Assert.Equal(expected, await staging.WorkAsync(await staging.FindRemedyAsync(verb)));
        Assert.Equal(["new"], await staging.WorkAsync());

        Deployment Use(string environment, string database) => In(environment, database) with
        {
            Node = new() { Database = database, DataDirectory = PathOf(environment) },
        };
    }

    [Fact]
    public async Task A_copied_file_is_refused_even_at_the_path_of_the_original()
    {
        var staging = await CopyFileAsync();

        Assert.Equal(["new"], await staging.WorkAsync(await staging.FindRemedyAsync("Clear")));
    }

    [Fact]
    public async Task A_context_that_a_later_service_may_configure_is_refused_after_that_service()
    {
        var staging = await CopyFileAsync() with
        {
            Services = all => all.AddHostedService<OwnService>(),
        };

        var keep = await staging.FindRemedyAsync("Keep");

        Assert.Equal(["new", "row"], await staging.WorkAsync(keep));
    }

    [Fact]
    public async Task A_context_that_needs_the_node_does_not_keep_it_from_starting()
    {
        var staging = await CopyFileAsync();
        var needy = staging with
        {
            Services = all => all.ConfigureDbContext<ShopContext>(
                (services, _) => services.GetRequiredService<GossipNode>()),
        };

        await needy.RefuseAsync().WaitAsync(Deployment.Patience);
    }

    private static Task<object?> QueryAsync(string database, string sql) =>
        PostgresServer.QueryAsync(database, sql);

    private static Task UntilProblemAsync(GossipNode node, string text) => Cluster.UntilAsync(
        () => Task.FromResult(node.Status().Problems.Any(
            problem => problem.Message.Contains(text, StringComparison.Ordinal))),
        () => $"The problems are: {string.Join(' ', node.Status().Problems)}");

    /// <summary>Returns another address of the same server.</summary>
    private static string DetourTo(string database) =>
        database.Replace(";Database", "/.;Database", StringComparison.Ordinal);

    private static string ClearOf(string database)
    {
        var settings = new Npgsql.NpgsqlConnectionStringBuilder(database);
        return $"--GossipClearCopy={settings.Host}:5432/{settings.Database}";
    }

    private static ShopContext Open(Deployment deployment)
    {
        var options = new DbContextOptionsBuilder<ShopContext>();
        deployment.Provider(options);
        return new(options.Options);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private Deployment In(string environment, string database) =>
        new(environment, db => db.UseNpgsql($"{database};Pooling=false"))
        {
            Folder = _folder,
            Node = new() { SharedDatabase = database },
        };

    private async Task<string> CreateDatabaseAsync()
    {
        var database = await _server.CreateDatabaseAsync();
        await using var db = Open(In("", database));
        await db.Database.EnsureCreatedAsync();
        return database;
    }

    private async Task<string> CreateProductionAsync()
    {
        var database = await CreateDatabaseAsync();
        await In("Production", database).LeaveWorkAsync();
        return database;
    }

    private async Task<string> RestoreAsync(string original, params string[] options)
    {
        var copy = await _server.CreateDatabaseAsync();
        await PostgresDump.SaveAsync(original, PathOf("dump.sql"), options);
        await PostgresDump.LoadAsync(copy, PathOf("dump.sql"));
        return copy;
    }

    private async Task<Deployment> CopyFileAsync()
    {
        var file = PathOf("shop.db");
        var production =
            new Deployment("Production", db => db.UseSqlite($"Data Source={file};Pooling=false"))
            {
                Folder = _folder,
            };
        await using (var db = Open(production))
        {
            await db.Database.EnsureCreatedAsync();
        }

        await production.LeaveWorkAsync();
        File.Move(file, PathOf("original.db"));
        File.Copy(PathOf("original.db"), file);
        return production with { Environment = "Staging" };
    }

    private sealed class OwnService : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
