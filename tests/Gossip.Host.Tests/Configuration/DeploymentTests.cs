using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Host.Commands;
using Gossip.Host.Configuration;
using Gossip.Tests;

namespace Gossip.Host.Tests.Configuration;

/// <summary>Checks the files in deploy/ against the program that they start.</summary>
public sealed partial class DeploymentTests
{
    [Theory]
    [InlineData("gossip.service", 1)]
    [InlineData("Dockerfile", 2)]
    [InlineData("kubernetes.yaml", 5)]
    [InlineData("kubernetes-api.yaml", 3)]
    [InlineData("kubernetes-deployment.yaml", 4)]
    public void Every_variable_is_a_setting_with_a_right_value(string file, int countMin)
    {
        var variables = Variables(file);
        Assert.True(variables.Count >= countMin);
        if (file == "Dockerfile")
        {
            // The image names its secret in a file, which ImageSettingsTests checks.
            variables["GOSSIP_MEMBER_SECRET_FILE"] = "member.secret";
        }

        Assert.Empty(Read(variables).Errors);
    }

    [Fact]
    public void Only_pods_with_the_secret_can_connect() => Assert.True(
        Read(Variables("kubernetes.yaml")).Settings.Options
            is { MembersOnly: true, MemberSecretFile: [_, ..] });

    [Fact]
    public void A_shared_database_replaces_the_defaults_of_a_member_but_not_its_own_settings()
    {
        var variables = Variables("kubernetes-deployment.yaml");
        variables["GOSSIP_SHARED_DATABASE"] = "Host=db;Password=hunter2";
        var settings = ConfigurationLayers.Read(NodeRole.Member, null, variables, []).Settings;
        variables["GOSSIP_LISTEN"] = "127.0.0.1:7700";

        Assert.True(settings.Options is
        { Listen: "0.0.0.0:7700", Bootstrap: [], MembersOnly: true, Cluster: false });
        Assert.DoesNotContain("hunter2", Schema.ByPath["gossip.shared-database"].Show(settings));
        Assert.Equal("127.0.0.1:7700", Read(variables).Settings.Options.Listen);
    }

    [Fact]
    public void Kustomize_finds_its_files_and_the_target_of_the_patch()
    {
        var files = SourceTree.Read("deploy/kustomization.yaml").Split("resources:")[1]
            .Split(' ', '\n')
            .Where(word => word.EndsWith(".yaml", StringComparison.Ordinal)).ToList();

        Assert.True(files.Remove("kubernetes-api-service.yaml"));
        Assert.Equal(2, files.Count);
        Assert.All(files, file => Assert.Contains(
            "apiVersion: apps/v1\nkind: StatefulSet\nmetadata:\n  name: gossip\n",
            SourceTree.Read($"deploy/{file}"),
            StringComparison.Ordinal));
    }

    [Fact]
    public void The_service_of_the_API_leads_to_the_ready_pods_only()
    {
        var service = SourceTree.Read("deploy/kubernetes-api-service.yaml");

        Assert.DoesNotContain("publishNotReadyAddresses", service);
        Assert.Contains("targetPort: api }", service);
        Assert.Contains("name: api, containerPort", SourceTree.Read("deploy/kubernetes-api.yaml"));
    }

    [Fact]
    public void The_command_of_the_system_service_is_understood()
    {
        var command = SourceTree.Read("deploy/gossip.service").Split('\n')
            .Single(line => line.StartsWith("ExecStart=", StringComparison.Ordinal));
        Assert.Empty(GossipCommand.Create().Parse(command.Split(' ', 2)[1]).Errors);
    }

    /// <summary>systemd 257 mounts the state directory of a dynamic user with noexec.</summary>
    [Fact]
    public void The_system_service_unpacks_its_libraries_where_it_may_execute_them()
    {
        var unit = SourceTree.Read("deploy/gossip.service");
        var folder = unit.Split("DOTNET_BUNDLE_EXTRACT_BASE_DIR=")[1].Split('\n')[0];
        var executable = unit.Split("ExecPaths=")[1].Split('\n')[0];
        Assert.StartsWith($"{executable}/", folder, StringComparison.Ordinal);
        Assert.DoesNotContain("/var/lib", folder);
    }

    [Theory]
    [InlineData("gossip.service", "TimeoutStopSec=")]
    [InlineData("kubernetes.yaml", "terminationGracePeriodSeconds: ")]
    public void A_node_is_given_more_time_to_stop_than_it_takes(string file, string key)
    {
        var given = SourceTree.Read($"deploy/{file}").Split(key)[1].Split('\n')[0].TrimEnd('s');
        Assert.True(TimeSpan.FromSeconds(int.Parse(given, CultureInfo.InvariantCulture))
            > Read(Variables(file)).Settings.Options.Times.StopTimeout);
    }

    [Fact]
    public void All_pods_dial_one_name_and_advertise_nothing()
    {
        var first = Read(Variables("kubernetes.yaml")).Settings.Options;
        var second = Read(Variables("kubernetes.yaml", pod: 1)).Settings.Options;

        Assert.Equal("gossip:7700", Assert.Single(first.Bootstrap).ToString());
        Assert.Equal(first.Bootstrap, second.Bootstrap);
        Assert.Null(first.Advertise);
    }

    private static ConfigurationResult Read(Dictionary<string, string> variables) =>
        ConfigurationLayers.Read(NodeRole.Seed, null, variables, []);

    private static Dictionary<string, string> Variables(string file, int pod = 0) =>
        Variable().Matches(SourceTree.Read($"deploy/{file}")).ToDictionary(
            match => match.Groups[1].Value,
            match => match.Groups[2].Value
                .Replace("$(POD_NAME)", $"gossip-{pod}", StringComparison.Ordinal));

    /// <summary>NAME=value, or of YAML { name: NAME, value: "value" }.</summary>
    [GeneratedRegex(@"\b(GOSSIP_\w+)(?:=|, value: ""?)([^\s""}]+)")]
    private static partial Regex Variable();
}
