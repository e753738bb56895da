using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Doctor;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Fleets;

/// <summary><c>gossip doctor</c> for a node in an application, and its advice to sites.</summary>
[Row("G29")]
[Slow]
public sealed class DoctorTests : IAsyncLifetime
{
    private const string CopyAdvice = "(?i)copy";

    /// <summary>The command runs without a configuration, so it uses the default network.</summary>
    private readonly Cluster _cluster =
        new() { Tune = (_, options) => options with { Network = new GossipOptions().Network } };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_site_in_an_application_checks_its_own_settings_and_its_hub()
    {
        var hub = await StartHubWithSecretAsync();
        var oslo = await _cluster.StartSiteAsync("oslo", hub);
        await using var site = await ServedNode.StartAsync(oslo);

        var refused = await site.WaitForOutputAsync(
            "doctor", $"^failure +bootstrap .*gossip fleet add NAME {oslo.Did}$");
        await hub.Fleet.AddAsync("oslo", [$"{oslo.Did}"]);
        var admitted = await site.WaitForOutputAsync(
            "doctor", "(?s)^ok +node .*^ok +bootstrap .* admits this site");

        Assert.Contains("The settings are right for a site.", admitted);
        Assert.Contains($"{_cluster.DirectoryOf("oslo")} is writable", admitted);
        Assert.DoesNotMatch(CopyAdvice, refused + admitted);

        await oslo.WaitForCatchUpAsync(FleetTopics.OwnSite);
        await _cluster.StopAsync(hub);
        await oslo.PublishAsync(FleetTopics.OwnSite, "sale");
        await site.WaitForOutputAsync("doctor", "^warning +peers .*its hub, and keeps 1 unsent ");
    }

    [Theory]
    [InlineData(GossipPreset.Site, "site.secret", "^ok +bootstrap .* admits this site")]
    [InlineData(GossipPreset.None, "site.secret", "^ok +bootstrap .* admits this site")]
    [InlineData(GossipPreset.None, "hub.secret", "^ok +bootstrap .* is a cluster member")]
    public async Task A_site_may_have_its_own_secret_and_the_hub_names_one_that_is_a_member(
        GossipPreset preset, string secret, string verdict)
    {
        var node = await StartHubWithSecretAsync();
        var oslo = await _cluster.StartAsync("oslo", given => FleetNodes.SiteOptions(node) with
        {
            Preset = preset,
            DataDirectory = given.DataDirectory,
            MemberSecretFile = _cluster.DirectoryOf(secret),
        });
        await node.Fleet.AddAsync("oslo", [$"{oslo.Did}"]);
        await node.WaitForSiteAsync("oslo", found => found.State == SiteState.Connected);
        await using var site = await ServedNode.StartAsync(oslo);
        await using var hub = await ServedNode.StartAsync(node);

        Assert.DoesNotMatch(CopyAdvice, await site.WaitForOutputAsync("doctor", verdict));
        var atHub = await hub.WaitForOutputAsync("doctor", "right for a hub");
        Assert.Equal(secret == "hub.secret", atHub.Contains("'oslo' is a cluster member"));
    }

    [Fact]
    public async Task The_directory_of_an_application_leads_to_its_URL_and_not_to_the_secret()
    {
        var hub = await StartHubWithSecretAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        string[] doctor =
        [
            "doctor", "--data", _cluster.DirectoryOf("oslo"), "--bootstrap", hub.Address!,
        ];

        var (code, output, _) = await InProcess.RunAsync(doctor);

        Assert.True(code == ExitCode.Done, output);
        Assert.Contains("gossip doctor --api http", output);
        Assert.DoesNotMatch($"bootstrap|{CopyAdvice}", output);

        await _cluster.StopAsync(oslo);
        string[] anyPort = ["--listen", "none", "--api", "127.0.0.1:0"];
        await Cluster.UntilAsync(
            async () => (await InProcess.RunAsync([.. doctor, .. anyPort])).Output
                .Contains($"{hub.Address} is reachable."),
            () => "The hub does not admit the stopped site.");
    }

    [Theory]
    [InlineData(GossipPreset.None, false, "fleet add")]
    [InlineData(GossipPreset.Site, false, "temporary key")]
    [InlineData(GossipPreset.Site, true, "starts a new cluster")]
    public async Task A_site_without_a_key_is_not_told_to_copy_a_secret(
        GossipPreset preset, bool hasOwnSecret, string advice)
    {
        var hub = await StartHubWithSecretAsync();
        var options = new GossipOptions
        {
            Preset = preset,
            MemberSecretFile = hasOwnSecret ? _cluster.DirectoryOf("site.secret") : null,
            Times = new() { HandshakeTimeout = GossipProcess.Deadline },
        };

        Finding[] findings =
        [
            .. MembershipCheck.Run(options),
            await PeerCheck.RunAsync(hub.Address!, options, null, TimeProvider.System, default),
        ];

        var text = string.Join('\n', findings.Select(finding => finding.Text));
        Assert.Contains(advice, text);
        Assert.DoesNotMatch(CopyAdvice, text);
    }

    [Fact]
    public async Task A_protected_application_needs_its_token_and_its_prefix()
    {
        var node = await _cluster.StartAsync("a", o => o with { Listen = null });
        await using var app = await Application.StartAsync(
            services => Application.AddSignIn(services.AddSingleton(node)),
            web => web.MapGossip().RequireAuthorization(Application.Operators));
        var token = _cluster.DirectoryOf("operator.token");
        Actors.Storage.PrivateFile.Write(token, "operator", replaces: false);
        string[] doctor = ["doctor", "--api", $"{app.Address}/gossip"];

        await Cluster.UntilAsync(
            async () => (await InProcess.RunAsync([.. doctor, "--token-file", token])).Code == 0,
            () => "The token is refused.");
        Assert.Contains("--token-file", (await InProcess.RunAsync(doctor)).Error);
        Assert.Contains(
            "prefix of MapGossip",
            (await InProcess.RunAsync("doctor", "--api", app.Address)).Error);
        Assert.Equal(ExitCode.Usage, (await InProcess.RunAsync([.. doctor, "--memory"])).Code);
    }

    [Fact]
    public async Task A_node_that_keeps_its_reasons_from_the_caller_is_not_called_ready()
    {
        var (file, tokens) = Api.ApiRig.Tokens(_cluster.DirectoryOf(""));
        await using var rig = await Api.ApiRig.StartAsync(new() { Tokens = file });
        using var source = rig.Node.AddProblemSource(() => [new("paper", "No paper.", "Add it.")]);

        var anonymous = await ExamineAsync(null);
        var reader = await ExamineAsync(tokens["read"]);

        Assert.Matches("^Failure .*degraded: Only a caller with a token", anonymous);
        Assert.Matches("^Failure .*degraded: No paper", reader);
        Assert.Matches("Warning This check could not run: .*admin", reader);

        async Task<string> ExamineAsync(string? token)
        {
            using var client = new NodeClient(new ApiEndpoint(rig.Server.Address, token));
            var findings = await RunningNode.ExamineAsync(client, default);
            return string.Join('\n', findings.Select(found => $"{found.Level} {found.Text}"));
        }
    }

    private Task<GossipNode> StartHubWithSecretAsync() => _cluster.StartHubAsync(
        "hub", o => o with { MemberSecretFile = _cluster.DirectoryOf("hub.secret") });
}
