using Gossip.Actors;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks <c>gossip peers forget-application</c> and its route.</summary>
[Row("G56")]
[Slow]
public sealed class ForgetApplicationTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresFact]
    public async Task Messages_that_only_a_retired_application_has_are_lost_only_with_force()
    {
        var options = new GossipOptions
        {
            SharedDatabase = await server.CreateDatabaseAsync(),
            ApplicationName = "shop",
            Listen = "127.0.0.1:0",
        };
        await using (var retired = await StartAsync(options with { ApplicationName = "old app" }))
        {
            await retired.PublishAsync("bills", "one");
        }

        await using var node = await StartAsync(options);
        await using var api = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            default);
        string[] forget = ["peers", "forget-application", "old app", "--api", api.Address];

        var (refused, _, reason) = await InProcess.RunAsync(forget);
        var (done, output, _) = await InProcess.RunAsync([.. forget, "--force"]);
        var (_, help, _) = await InProcess.RunAsync(["peers", "--help"]);

        Assert.Equal((ExitCode.Refused, ExitCode.Done), (refused, done));
        Assert.Contains("'bills'", reason, StringComparison.Ordinal);
        Assert.Contains("forgot application 'old app'", output, StringComparison.Ordinal);
        Assert.DoesNotContain("forget-application", help, StringComparison.Ordinal);
        Assert.Equal(0L, await PostgresServer.QueryAsync(
            options.SharedDatabase!, "SELECT count(*) FROM gossip_seats.entries"));
    }

    private static Task<GossipNode> StartAsync(GossipOptions options) => GossipNode.StartAsync(
        options, new GossipDependencies { UsesOneStore = true }, NullLoggerFactory.Instance,
        TimeProvider.System);
}
