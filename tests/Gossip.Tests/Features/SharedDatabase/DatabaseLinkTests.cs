using System.Net;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>Instances that can reach only their database.</summary>
[Row("G48")]
[Slow]
public sealed class DatabaseLinkTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Live = "memory:live";

    [PostgresTheory]
    [InlineData(null)]
    [InlineData("127.0.0.1:1")]
    public async Task Instances_without_a_route_connect_through_the_database(string? address)
    {
        var log = new LoggedWarnings { Level = LogLevel.Information };
        await using var shop = new Instances(await server.CreateDatabaseAsync()) { Warnings = log };
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => shop.StartAsync(
            options => options with
            {
                Listen = address is null ? null : options.Listen,
                Advertise = address,
                Topics = [new(Live)],
            })));

        await UntilLinkedAsync(nodes);
        await nodes[0].PublishAsync(Live, new Order(1));
        var largest = new byte[nodes[0].Options.Sizes.PayloadBytesMax];
        await nodes[0].JoinAsync(Cluster.Topic);
        await nodes[0].PublishAsync(
            Cluster.Topic, [new Payload(largest)], new() { Acks = Acks.Peers(2) }, default);

        Assert.Equal([1], await ReadAsync(nodes[2], 1, Live));
        await UntilAsync(() => log.With("through the database, because").Length == 3, "no log");
        Assert.All(nodes, node => Assert.DoesNotContain(
            node.Problems.Read(), problem => problem.Code == NodeProblemCodes.SeatUnreachable));
        var most = await shop.QueryAsync(
            "SELECT max(n) FROM (SELECT count(*) AS n FROM pg_stat_activity "
            + "WHERE datname = current_database() GROUP BY application_name) AS counts");
        Assert.InRange((long)most!, 4, 8);
    }

    [StoreFact]
    public async Task Instances_move_to_a_route_that_opens_and_back_when_it_closes()
    {
        await using var shop = await CreateAsync(server);
        var port = IPEndPoint.Parse(Ports.FindAddress());
        var isOpen = false;
        using var route = new TcpRelay(() => new(port, (_, _) => Task.FromResult(isOpen)));
        var listening = await shop.StartAsync(
            options => options with { Listen = $"{port}", Advertise = $"{route.Address}" });
        var dialing = await shop.StartAsync(options => options with { Listen = null });
        await UntilLinkedAsync(listening, dialing);

        isOpen = true;
        await UntilAsync(
            () => IsConnected(listening, viaDatabase: false) && IsConnected(dialing, false),
            "The instances have not moved to the route.");
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync("SELECT count(*) FROM pg_stat_activity WHERE datname "
                + "= current_database() AND query LIKE '%pg_' || 'notify%'") is 0L,
            () => "The link's connections are still open.");

        isOpen = false;
        await UntilLinkedAsync(listening, dialing);
    }

    [ShellFact(PgBouncer.Probe)]
    public async Task The_link_works_through_a_pooler_in_session_mode()
    {
        await using var shop = await CreateAsync(server);
        using var pooler = await PgBouncer.StartAsync(shop.Database);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => shop.StartAsync(
            options => options with
            {
                SharedDatabase = pooler.Url,
                Listen = null,
                Topics = [new(Live)],
            })));

        await UntilLinkedAsync(nodes);
        await nodes[0].PublishAsync(Live, new Order(1));

        Assert.Equal([1], await ReadAsync(nodes[1], 1, Live));
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
    }

    private static bool IsConnected(GossipNode node, bool viaDatabase, int peers = 1) =>
        node.Peers().Where(peer => peer.IsConnected && peer.ViaDatabase == viaDatabase)
            .DistinctBy(peer => peer.Did).Count() == peers;

    private static Task UntilLinkedAsync(params GossipNode[] nodes) => Cluster.UntilAsync(
        () => Task.FromResult(
            nodes.All(node => IsConnected(node, viaDatabase: true, nodes.Length - 1))),
        () => string.Join('\n', nodes.SelectMany(node => node.Peers())));
}
