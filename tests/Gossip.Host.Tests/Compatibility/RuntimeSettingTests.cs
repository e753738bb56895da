using System.Text.Json.Nodes;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Checks what remains of the choice of runtime in release 228347b.</summary>
public sealed class RuntimeSettingTests
{
    [Theory]
    [InlineData("reference.conf", "reference.conf:62:3", false)]
    [InlineData("akka-seed.conf", "akka-seed.conf:5:3", true)]
    [InlineData("akka-member.conf", "akka-member.conf:5:3", true)]
    [InlineData("akka-postgresql.conf", "akka-seed.conf:5:3", true)]
    public async Task A_configuration_of_the_release_passes_the_check_with_a_warning(
        string file, string location, bool isForAkka)
    {
        var (code, output, error) = await InProcess.RunAsync(
            "check", Fixtures.PathOf($"Configurations/228347b/{file}"));

        Assert.Equal(ExitCode.Done, code);
        Assert.Contains($"{location}: gossip.runtime is obsolete", error, StringComparison.Ordinal);
        Assert.Equal(isForAkka, error.Contains("gossip.database", StringComparison.Ordinal));
        Assert.DoesNotContain("gossip.runtime", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("embedded")]
    [InlineData("akka")]
    public void The_environment_variable_is_accepted_with_a_warning(string value)
    {
        var result = Read(new() { ["GOSSIP_RUNTIME"] = value });

        Assert.Empty(result.Errors);
        Assert.StartsWith(
            "environment variable GOSSIP_RUNTIME: gossip.runtime is obsolete",
            Assert.Single(result.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Seed_nodes_of_the_former_transport_do_not_reach_Akka()
    {
        var result = ConfigurationLayers.Read(
            NodeRole.Member, Fixtures.PathOf("Configurations/228347b/akka-member.conf"),
            new Dictionary<string, string>(), []);

        Assert.Equal(
            """{"akka":{"cluster":{"seed-nodes":[],"roles":["gossip"]}}}""", result.Settings.Akka);
    }

    [Fact]
    public async Task A_certificate_that_kept_other_nodes_out_is_not_ignored()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, """
            gossip.runtime = akka
            akka.remote.dot-netty.tcp.ssl.certificate.path = node.pfx
            """);

        var (code, _, error) = await InProcess.RunAsync("check", file);
        File.Delete(file);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("no longer keeps other nodes out", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_configuration_without_the_setting_gets_no_warning() =>
        Assert.Empty(Read([]).Notes);

    [Fact]
    public async Task The_status_names_the_runtime()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var status = JsonNode.Parse(await rig.Client().GetStringAsync("/status"))!;
        Assert.Equal("akka", (string?)status["runtime"]);
    }

    private static ConfigurationResult Read(Dictionary<string, string> environment) =>
        ConfigurationLayers.Read(NodeRole.Seed, null, environment, []);
}
