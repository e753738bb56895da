using Akka.Hosting;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;

namespace Gossip.Host.Tests.Embedded;

/// <summary>Checks the commands against the API of a node inside an application.</summary>
[Row("G21")]
[Slow]
public sealed class EmbeddedCommandTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-map-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Quick]
    public async Task Commands_work_below_a_prefix_with_a_bearer_token()
    {
        await using var app = await Application.StartAsync(
            shared.AddTo,
            a => a.MapGossip("/ops/gossip").RequireAuthorization(Application.Operators));
        var (token, message) = (Path.Combine(_folder, "token"), Path.Combine(_folder, "message"));
        PrivateFile.Write(token, "operator", replaces: true);
        await File.WriteAllTextAsync(message, "hello\n");
        var api = $"{app.Address}/ops/gossip";

        await RunAsync(api, "publish", "eu/orders", message);
        Assert.Equal("hello", (await RunAsync(api, "tail", "eu/orders", "--count", "1")).Trim());
        Assert.Contains($"{shared.Node.Did}", await RunAsync($"{api}/", "status"));
        Assert.Contains("eu/orders", await RunAsync($"{api}/dashboard/", "topics"));

        var anonymous = await InProcess.RunAsync("status", "--api", api);
        Assert.Equal(ExitCode.Refused, anonymous.Code);
        Assert.Contains("--token-file", anonymous.Error);
        var noPrefix = await InProcess.RunAsync("status", "--api", app.Address);
        Assert.Contains("prefix of MapGossip", noPrefix.Error);

        async Task<string> RunAsync(string url, params string[] command)
        {
            var (code, output, error) =
                await InProcess.RunAsync([.. command, "--api", url, "--token-file", token]);
            Assert.True(code == ExitCode.Done, error);
            return output;
        }
    }

    [Fact]
    public async Task With_WithGossip_it_shares_the_entities_that_the_application_runs()
    {
        await using var app = await Application.StartAsync(
            services => services.AddAkka("shop", akka => akka
                .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())
                .WithGossip(Application.Options)
                .WithReplicatedEntity<KeyValue>("settings")),
            a => a.MapGossip());
        var api = $"{app.Address}/gossip";
        var put = await InProcess.RunAsync("kv", "put", "settings", "a/b%41", "on", "--api", api);
        Assert.True(put.Code == ExitCode.Done, put.Error);
        Assert.Contains(
            "\"key\":\"a/b%41\",\"value\":\"on\"",
            await app.TextAsync("GET /gossip/topics/settings/keys/a%2Fb%2541"));
    }
}
