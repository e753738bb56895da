using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

[Row("G49")]
[Slow]
public sealed class SeparateDatabaseTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";
    private const string OtherSecret = "YW5vdGhlciB0ZWFtIGhhcyB0aGlzIHNlY3JldA==";

    /// <summary>A wait for an absent member would outlast the test.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromHours(1);

    [StoreFact]
    public async Task Services_with_the_same_secret_exchange_messages_and_name_each_other()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = new Instances(await server.CreateDatabaseAsync())
        {
            Warnings = new() { Level = LogLevel.Information },
        };
        var seller = await StartAsync(shop, "shop", Secret);
        await seller.PublishAsync(Topic, new Order(1));

        var biller = await StartAsync(billing, "billing", Secret, seller.Address);

        Assert.Equal([1], await ReadAsync(biller, 1));
        await biller.PublishAsync(Topic, new Order(2));
        Assert.Equal([1, 2], await ReadAsync(seller, 2));
        await UntilAsync(
            () => billing.Warnings.With("applications: 'shop' in another database.") is [_],
            "the other application is not logged");
        Assert.Empty(billing.Warnings.With(Secret));
        Assert.NotEqual(
            Secret, await billing.QueryAsync("SELECT member_secret FROM gossip_seats.networks"));
    }

    [StoreFact]
    [Row("G58")]
    public async Task An_instance_gives_other_services_time_to_connect_before_it_misses_them()
    {
        await using var shop = new Instances(await server.CreateDatabaseAsync())
        {
            Warnings = new() { Level = LogLevel.Information },
        };
        var wait = TimeSpan.FromSeconds(6);
        var node = await shop.StartAsync(options => options with
        {
            MemberSecret = Secret,
            Times = options.Times with { CatchUpTimeout = wait },
        });

        await UntilAsync(() => shop.Warnings.With("reaches no other") is [_], "nothing is logged");

        Assert.True(node.Status().UptimeMilliseconds >= wait.TotalMilliseconds);
    }

    [StoreFact]
    public async Task An_instance_that_reaches_no_other_application_says_so()
    {
        await using var shop = new Instances(await server.CreateDatabaseAsync())
        {
            Warnings = new() { Level = LogLevel.Information },
        };
        await shop.StartAsync();
        await UntilAsync(() => shop.Warnings.With("reaches no other") is [_], "nothing is logged");

        await shop.StartAsync(options => options with { ApplicationName = "mail" });

        await UntilAsync(
            () => shop.Warnings.With("applications: 'mail' in this database.") is [_],
            "the second application is not logged");
    }

    [StoreFact]
    public async Task An_unauthorized_database_is_refused_with_the_cause_on_the_dialing_side()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        (string? Dialed, string? Dialing, string Cause)[] cases =
        [
            (Secret, null, "this service has no member secret"),
            (null, null, "this service has no member secret"),
            (null, Secret, "and has no member secret"),
            (Secret, OtherSecret, "has a different member secret"),
        ];
        foreach (var (dialed, dialing, cause) in cases)
        {
            // Strangers are welcome, and that must not admit another database.
            await using var seller = await shop.StartAsync(
                options => options with { MemberSecret = dialed, MembersOnly = false });
            await seller.PublishAsync(Topic, new Order(1));
            await using var biller = await billing.StartAsync(options =>
                Join(options, "billing", dialing, seller.Address) with { MembersOnly = false });

            var problem = await AwaitProblemAsync(biller, NodeProblemCodes.PeerRefused);

            Assert.Equal(seller.Address, problem.Subject);
            Assert.Contains(cause, problem.Remedy, StringComparison.Ordinal);
            Assert.Equal(0, await CountAsync(biller));
            Assert.DoesNotContain(seller.Problems.Read(), IsAboutPeer);
        }
    }

    [StoreFact]
    public async Task A_stored_secret_is_unauthorized_at_another_database_that_has_it_configured()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await shop.StartAsync();
        var stored = await shop.QueryAsync("SELECT member_secret FROM gossip_seats.networks");

        var biller = await StartAsync(billing, "billing", $"{stored}", seller.Address);

        var problem = await AwaitProblemAsync(biller, NodeProblemCodes.PeerRefused);
        Assert.Contains("and has no member secret", problem.Remedy, StringComparison.Ordinal);
    }

    [StoreFact]
    public async Task An_unauthorized_copy_reaches_nothing_until_it_has_dropped_the_schema()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        await (await StartAsync(shop, "shop", Secret)).DisposeAsync();
        await using var staging = await CopyAsync(shop);
        var seller = await StartAsync(shop, "shop", Secret);
        var biller = await StartAsync(billing, "billing", Secret, seller.Address);
        await seller.PublishAsync(Topic, new Order(1));
        await ReadAsync(biller, 1);

        // The first takes the seat with production's key, and the second creates a seat.
        var dumped = await StartAsync(staging, "shop", null, biller.Address);
        var mail = await StartAsync(staging, "mail", Secret, seller.Address);

        await AwaitProblemAsync(dumped, NodeProblemCodes.PeerRefused);
        var problem = await AwaitProblemAsync(mail, NodeProblemCodes.PeerRefused);
        Assert.Equal(0, await CountAsync(dumped) + await CountAsync(mail));
        await Task.WhenAll(dumped.DisposeAsync().AsTask(), mail.DisposeAsync().AsTask());
        await staging.QueryAsync(problem.Remedy.Split(": ")[^1]);
        mail = await StartAsync(staging, "mail", Secret, seller.Address);
        Assert.Equal([1], await ReadAsync(mail, 1));
    }

    [StoreFact]
    public async Task A_service_that_adds_the_secret_stays_one_cluster_and_ends_the_refusal()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var old = await shop.StartAsync();
        var biller = await StartAsync(billing, "billing", Secret, old.Address);
        await AwaitProblemAsync(biller, NodeProblemCodes.PeerRefused);

        var next = await StartAsync(shop, "shop", Secret, biller.Address);
        await old.PublishAsync(Topic, new Order(1));

        await UntilAsync(() => IsConnected(next, old), "the instances are apart");
        Assert.Equal([1], await ReadAsync(biller, 1));
        var address = old.Address;
        await old.DisposeAsync();
        await shop.StartAsync(options => options with { MemberSecret = Secret, Listen = address });
        await UntilAsync(() => !biller.Problems.Read().Any(IsAboutPeer), "the problem stays");
    }

    [StoreFact]
    public async Task A_service_at_zero_holds_back_neither_readiness_nor_delayed_messages()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var biller = await StartAsync(billing, "billing", Secret);
        var address = biller.Address;
        var first = await StartAsync(shop, "shop", Secret, address);
        await AwaitNoteAsync(shop);
        await biller.DisposeAsync();
        await first.PublishAsync("timers", new Order(1), new() { Delay = TimeSpan.FromSeconds(5) });
        await first.DisposeAsync();
        await shop.AgeAsync(SeatOf(first), "1 hour");

        // One takes the outdated seat, and the other creates a seat that has never met billing.
        GossipNode[] nodes = [await StartPatientlyAsync(), await StartPatientlyAsync()];

        foreach (var node in nodes)
        {
            await Cluster.UntilAsync(
                async () => (await node.CheckAsync()).IsEmpty, () => "An instance is not ready.");
            Assert.Equal([1], await ReadAsync(node, 1, "timers"));
            Assert.Empty(node.Problems.Read());
        }

        Task<GossipNode> StartPatientlyAsync() => shop.StartAsync(options =>
            Join(options, "shop", Secret, address) with
            {
                Times = options.Times with { CatchUpTimeout = Forever },
            });
    }

    [StoreFact]
    public async Task A_new_service_is_ready_only_with_the_messages_of_a_reachable_one()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop", Secret);
        var first = await StartAsync(billing, "billing", Secret, seller.Address);
        await AwaitNoteAsync(billing);
        await first.DisposeAsync();
        await billing.AgeAsync(SeatOf(first), "1 hour");
        await seller.PublishAsync(Topic, new Order(1));

        var next = await billing.StartAsync(options =>
            Join(options, "billing", Secret, seller.Address) with { Times = options.Times });

        await Cluster.UntilAsync(
            async () => (await next.CheckAsync()).IsEmpty, () => "The instance is not ready.");
        Assert.Equal(1, await CountAsync(next));
    }

    [StoreFact]
    public async Task An_instance_that_has_lost_its_seat_unnoticed_is_dropped_by_another_service()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var biller = await StartAsync(billing, "billing", Secret);
        await (await StartAsync(shop, "shop", Secret)).DisposeAsync();

        // An instance in a copy stands for one that cannot see the later takings of its seat.
        await using var unaware = await CopyAsync(shop);
        var former = await StartAsync(unaware, "shop", Secret, biller.Address);
        await UntilAsync(() => IsConnected(former, biller), "the first holder is not connected");
        await (await StartAsync(shop, "shop", Secret)).DisposeAsync();
        var latest = await StartAsync(shop, "shop", Secret, biller.Address);

        Assert.Equal(former.Did, latest.Did);
        await UntilAsync(
            () => IsConnected(latest, biller) && !IsConnected(former, biller),
            "the former holder is still connected");
    }

    [StoreFact]
    public async Task An_address_that_has_never_answered_is_a_problem()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop", Secret);

        var biller = await StartAsync(billing, "billing", Secret, seller.Address, "127.0.0.1:1");

        var problem = await AwaitProblemAsync(biller, NodeProblemCodes.BootstrapUnanswered);
        Assert.Equal("127.0.0.1:1", problem.Subject);
    }

    private static Task<GossipNode> StartAsync(
        Instances service, string name, string? secret, params string?[] bootstrap) =>
        service.StartAsync(options => Join(options, name, secret, bootstrap));

    private static GossipOptions Join(
        GossipOptions options, string name, string? secret, params string?[] bootstrap) =>
        options with
        {
            ApplicationName = name,
            MemberSecret = secret,
            Bootstrap = [.. bootstrap.OfType<string>()],
            Topics = [new(Topic)],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromSeconds(1) },
        };

    private static bool IsAboutPeer(NodeProblem problem) =>
        problem.Code is NodeProblemCodes.PeerRefused or NodeProblemCodes.BootstrapUnanswered;

    private static bool IsConnected(GossipNode node, GossipNode peer) =>
        node.Peers().Any(view => view.IsConnected && view.Did == $"{peer.Did}");

    private static Task AwaitNoteAsync(Instances service) => Cluster.UntilAsync(
        async () => await service.QueryAsync(
            "SELECT 1 FROM gossip_seats.left_topics WHERE name LIKE '% seat at %'") is not null,
        () => "The other service is not recorded.");

    private static async Task<NodeProblem> AwaitProblemAsync(GossipNode node, string code)
    {
        NodeProblem? found = null;
        await UntilAsync(
            () => (found = node.Problems.Read().FirstOrDefault(p => p.Code == code)) is not null,
            $"there is no problem {code}");
        return found!;
    }

    private async Task<Instances> CopyAsync(Instances original)
    {
        var name = new NpgsqlConnectionStringBuilder(original.Database).Database;
        NpgsqlConnection.ClearAllPools();
        await server.QueryAsync($"CREATE DATABASE {name}_copy TEMPLATE {name}");
        return new($"{original.Database};Database={name}_copy");
    }
}
