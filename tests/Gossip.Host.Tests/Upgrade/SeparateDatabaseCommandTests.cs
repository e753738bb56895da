using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Processes of services with a database each, and <c>gossip doctor</c> for them.
/// </summary>
[Slow]
[Row("G49")]
public sealed class SeparateDatabaseCommandTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IDisposable
{
    private const string Secret = "member-secret = \"c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=\"";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [PostgresTheory]
    [InlineData(Builds.Current)]
    public async Task The_doctor_makes_the_handshake_of_the_instance(string build)
    {
        var (shop, billing) = (await SettingsAsync("shop"), await SettingsAsync("billing"));
        using var seller = await StartAsync(build, $"{shop}, {Secret}");
        var dials = $"bootstrap = [\"{seller.Listen}\"]";
        using var biller = await StartAsync(build, $"{billing}, {dials}");

        var running = await GossipProcess.RunAsync("doctor", "--api", biller.Api);
        var refused = await ExamineAsync($"{billing}, {dials}");
        var admitted = await ExamineAsync($"{billing}, {dials}, {Secret}");
        var sibling = await ExamineAsync($"{shop}, {dials}");
        var unread = await ExamineAsync(
            $"shared-database = \"postgres://a:hidden@127.0.0.1:1/b?sslmode=disable\", {dials}");

        const string Refusal = "(?m)^failure +bootstrap .* this service has no member secret";
        Assert.Equal(1, running.Code);
        Assert.Matches(Refusal, running.Output);
        Assert.Matches(Refusal, refused);
        Assert.Matches("(?m)^ok +bootstrap .* 'shop' in another database", admitted);
        Assert.Matches("(?m)^ok +bootstrap .* uses this database", sibling);
        Assert.Matches("(?m)^warning +bootstrap .* as from a new database", unread);
        Assert.DoesNotContain("hidden", unread, StringComparison.Ordinal);
    }

    private async Task<string> SettingsAsync(string name) =>
        $"shared-database = \"{await server.CreateDatabaseAsync()}\", application-name = {name}";

    private string CreatePath() => Path.Combine(_directory.FullName, Path.GetRandomFileName());

    private Task<RunningBuild> StartAsync(string build, string settings) =>
        RunningBuild.StartAsync(build, CreatePath(), hocon: $"gossip {{ {settings} }}");

    private async Task<string> ExamineAsync(string settings)
    {
        var file = CreatePath();
        await File.WriteAllTextAsync(file, $"gossip {{ {settings} }}");
        var (_, output, _) = await GossipProcess.RunAsync(
            "doctor", "--config", file, "--network", RigDefaults.Network,
            "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0");
        return output;
    }
}
