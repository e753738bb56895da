using Gossip.Actors;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks <c>gossip peers forget-application</c> and its route.</summary>
[Row("G56")]
[Slow]
public sealed class ForgetApplicationTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    /// <summary>A path must escape two of its characters.</summary>
    private const string Retired = "old/app 1";

    [PostgresFact]
    public async Task Messages_that_only_a_retired_application_has_are_lost_only_with_force()
    {
        var options = new GossipOptions
        {
            SharedDatabase = await server.CreateDatabaseAsync(),
            ApplicationName = "shop",
            Listen = "127.0.0.1:0",
        };
        await using (var retired = await StartAsync(options with { ApplicationName = Retired }))
        {
            await retired.PublishAsync("bills", "one");
        }

        await using var node = await StartAsync(options);
        await using var api = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            default);
        string[] forget = ["peers", "forget-application", Retired, "--api", api.Address];

        var (refused, _, reason) = await InProcess.RunAsync(forget);
        var (done, output, _) = await InProcess.RunAsync([.. forget, "--force"]);

        Assert.Equal((ExitCode.Refused, ExitCode.Done), (refused, done));
        Assert.Contains("'bills'", reason, StringComparison.Ordinal);
        Assert.Equal($"forgot application '{Retired}', which had 1 topic", output.Trim());
        Assert.Equal(0L, await PostgresServer.QueryAsync(
            options.SharedDatabase!, "SELECT count(*) FROM gossip_seats.entries"));
    }

    [Fact]
    public async Task A_node_without_a_shared_database_says_that_it_needs_one()
    {
        await using var rig = await ApiRig.StartAsync(new());

        var (code, _, error) = await InProcess.RunAsync(
            "peers", "forget-application", "billing", "--force", "--api", rig.Server.Address);

        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("only in a shared database", error, StringComparison.Ordinal);
    }

    private static Task<GossipNode> StartAsync(GossipOptions options) =>
        GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System);
}
