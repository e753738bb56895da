using System.Text;
using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Doctor;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.FleetNodes;

namespace Gossip.Host.Tests.Fleets;

/// <summary><c>gossip fleet</c>, its file of sites, and the doctor's checks of a fleet.</summary>
[Row("G29")]
[Slow]
public sealed class FleetCommandTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new();

    private string SitesPath => _cluster.DirectoryOf("sites.csv");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Putting_a_value_for_a_site_creates_the_set()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        var oslo = await _cluster.EnrolAsync("oslo", hub.Node);

        var put = await hub.RunAsync("latest put _values/limits/oslo@hub t1 8");

        Assert.Equal((0, ""), (put.Code, put.Error));
        Assert.Equal(["8"], await oslo.ReadTextsAsync(FleetTopics.OwnValues("limits"), 1));
        Assert.Contains(
            "there is no site 'olso'",
            (await hub.RunAsync("latest put _values/limits/olso@hub t1 8")).Error);
    }

    [Fact]
    [Row("G57")]
    public async Task A_file_admits_no_revoked_node_and_a_removed_name_needs_force()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        var (stolen, kept, closed, other) = (NewDid(), NewDid(), NewDid(), NewDid());
        await File.WriteAllTextAsync(SitesPath, $"oslo,{stolen},{kept}\nbergen,{closed}\n");
        await hub.RunAsync($"fleet add --file {SitesPath}");
        await hub.RunAsync($"fleet remove oslo {stolen}");
        await hub.RunAsync("fleet remove bergen");
        var moved = NewDid();
        await hub.RunAsync($"fleet add oslo {moved}");
        await hub.RunAsync($"fleet remove oslo {moved}");

        await File.AppendAllTextAsync(SitesPath, $"tromso,{moved}\n");
        var repeated = await hub.RunAsync($"fleet add --file {SitesPath}");
        var reused = await hub.RunAsync($"fleet add bergen {other}");

        Assert.Equal(ExitCode.Done, repeated.Code);
        Assert.Matches($"(?s){stolen} was left out.*{closed} was left out", repeated.Error);
        Assert.Equal(ExitCode.Refused, reused.Code);
        Assert.Matches("'bergen' was removed.*--force", reused.Error);
        Assert.Equal([$"{kept}"], await NodesAsync());

        await hub.RunAsync($"fleet add bergen {other} --force");
        await hub.RunAsync($"fleet add oslo {stolen}");
        Assert.Equivalent(new[] { $"{other}", $"{stolen}", $"{kept}" }, await NodesAsync(), true);

        async Task<string[]> NodesAsync() =>
            [.. (await hub.Node.Fleet.ListAsync()).SelectMany(site => site.Nodes)];
    }

    [Fact]
    public async Task A_site_is_added_addressed_listed_and_removed()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        var oslo = await _cluster.StartSiteAsync("oslo", hub.Node);
        var spare = NewDid();
        await OutputAsync("publish fleet@hub --message prices");

        var add = $"fleet add oslo {oslo.Did} {spare}";
        Assert.Equal("1 site added or changed, 0 unchanged\n", await OutputAsync(add));
        Assert.Equal("0 sites added or changed, 1 unchanged\n", await OutputAsync(add));
        await OutputAsync("publish site/oslo@hub --message close");

        Assert.Equal(["prices"], await oslo.ReadTextsAsync(FleetTopics.Common, 1));
        Assert.Equal(["close"], await oslo.ReadTextsAsync(FleetTopics.OwnSite, 1));
        Assert.Contains("close", await OutputAsync("tail site/*@hub --last 1 --count 1"));
        Assert.Contains(
            "no topic 'site/olso@hub'",
            (await hub.RunAsync("publish site/olso@hub --message close")).Error);
        await oslo.PublishAsync(FleetTopics.OwnSite, "sale");
        await hub.Node.ReadTextsAsync(FleetTopics.Site("oslo"), 2);
        await hub.Node.WaitForSiteAsync("oslo", site => site.LastMessage is not null);
        Assert.DoesNotContain(" never ", await OutputAsync("fleet list"));
        Assert.StartsWith("revoked 1 node ", await OutputAsync($"fleet remove oslo {spare}"));
        Assert.Matches(
            $"\noslo +connected .* {oslo.Did}\n", await OutputAsync("fleet list --wide"));
        Assert.StartsWith("revoked 1 node ", await OutputAsync("fleet remove oslo"));
        Assert.Matches("\noslo +removed ", await OutputAsync("fleet list"));
        Assert.Equal("took over 0 topics\n", await OutputAsync("fleet take-over"));

        async Task<string> OutputAsync(string command)
        {
            var (code, output, error) = await hub.RunAsync(command);
            Assert.True(code == ExitCode.Done, error);
            return output;
        }
    }

    [Theory]
    [InlineData("POST", "groups/audit/leave")]
    [InlineData("GET", "delayed")]
    public async Task A_reader_does_not_create_a_common_topic(string method, string route)
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        using var client = new HttpClient { BaseAddress = new(hub.Api.Address) };
        using var request =
            new HttpRequestMessage(new(method), $"/topics/fleet%2Ftypo@hub/{route}");

        using var response = await client.SendAsync(request);

        Assert.Contains("topic-unknown", await response.Content.ReadAsStringAsync());
        Assert.Empty(hub.Node.HubTopics.Common);
    }

    [Theory]
    [InlineData("b", "needs the DID")]
    [InlineData("b did:key:z1", "invalid DID")]
    [InlineData("b,FREE,checked", "neither the name nor a DID")]
    [InlineData("münchen FREE", "ASCII letters")]
    [InlineData("a FREE", "listed twice")]
    [InlineData("b TAKEN", "belongs to the site 'oslo'")]
    public async Task A_bad_line_is_reported_with_its_number_and_changes_nothing(
        string line, string problem)
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        var taken = NewDid();
        await hub.Node.Fleet.AddAsync("oslo", [taken]);
        var bad = line.Replace("FREE", NewDid()).Replace("TAKEN", taken);
        await File.WriteAllLinesAsync(SitesPath, ["# North", $"a {NewDid()}", "", bad]);

        var (code, _, error) = await hub.RunAsync($"fleet add --file {SitesPath}");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Matches($"line 4: .*{problem}", error);
        Assert.Single(await hub.Node.Fleet.ListAsync());
    }

    [Theory]
    [InlineData("007 <1> <2> # two tills", "utf-8")]
    [InlineData("dids,site_name\n<1> <2>,007\n", "utf-8")]
    [InlineData("Site\tNode 1\tNode 2\r\n007\t<1>\t<2>\r\n", "utf-16")]
    [InlineData("sep=;\rname;did\r;;\r\"007\";\"<1>, <2>\";\r", "utf-8")]
    public void A_file_can_be_typed_or_exported_from_a_spreadsheet(string text, string encoding)
    {
        string[] nodes = [NewDid(), NewDid()];
        File.WriteAllText(
            SitesPath, text.Replace("<1>", nodes[0]).Replace("<2>", nodes[1]),
            Encoding.GetEncoding(encoding));

        var site = Assert.Single(SiteFile.Read(SitesPath, new(null, TextWriter.Null, false)).Sites);

        Assert.Equal("007", site.Name);
        Assert.Equal(nodes, site.Nodes);
    }

    [Fact]
    public async Task Headings_skipped_nodes_similar_names_and_too_many_sites_are_explained()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        string[] sites = [$"Oslo;{NewDid()}", $"#12;{NewDid()}", $"oslo;{NewDid()} # new"];

        Assert.Matches("line 1: .*looks like a heading", await AddAsync(["Shop;DID", .. sites]));
        Assert.Empty(await hub.Node.Fleet.ListAsync());
        Assert.Matches(
            "^.*line 2: A DID is skipped.*\n.*line 3: 'oslo' differs .*'Oslo' in line 1.*\n$",
            await AddAsync(sites));
        Assert.Equal(2, (await hub.Node.Fleet.ListAsync()).Count);

        // A site may repeat its node, which makes a large file without thousands of keys.
        var many = string.Join(' ', Enumerable.Repeat(NewDid(), 20_000));
        Assert.Contains("Split the file", await AddAsync([$"bergen {many}"]));

        async Task<string> AddAsync(string[] lines)
        {
            await File.WriteAllLinesAsync(SitesPath, lines);
            return (await hub.RunAsync($"fleet add --file {SitesPath}")).Error;
        }
    }

    [Fact]
    public async Task The_doctor_names_each_setting_that_breaks_a_preset()
    {
        var node = await _cluster.StartHubAsync();
        var hub = GossipOptions.Hub with { DataDirectory = "data" };
        var site = SiteOptions(node) with { DataDirectory = "data" };
        (GossipOptions Options, string Text)[] cases =
        [
            (hub, "right for a hub"),
            (site, "right for a site"),
            (hub with { Listen = null }, "Set listen"),
            (hub with { Mesh = new() }, "mesh.degree-max"),
            (hub with { GroupsMembersOnly = false }, "groups-members-only"),
            (hub with { AdmitInvited = false }, "admit-invited"),
            (hub with { JoinOffersFrom = [node.Did], Members = [node.Did] }, "fleet.second-hub"),
            (site with { JoinOffersFrom = [] }, "join-offers-from"),
            (site with { Bootstrap = [] }, "bootstrap"),
            (site with { Retention = new() { KeepUnsent = false } }, "keep-unsent"),
            (site with { DataDirectory = null }, "data-directory"),
        ];

        Assert.All(
            cases, c => Assert.Contains(c.Text, Assert.Single(FleetCheck.Run(c.Options)).Text));
        Assert.Empty(FleetCheck.Run(new()));
    }

    [Fact]
    public async Task The_doctor_tells_a_site_whether_the_hub_has_added_it()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.StartSiteAsync("oslo", hub);
        await _cluster.StopAsync(oslo);
        var options = SiteOptions(hub) with { DataDirectory = _cluster.DirectoryOf("oslo") };

        Assert.Contains($"gossip fleet add NAME {oslo.Did}", (await CheckAsync(options)).Text);
        await hub.Fleet.AddAsync("oslo", [$"{oslo.Did}"]);

        await Cluster.UntilAsync(
            async () => (await CheckAsync(options)).Level == FindingLevel.Ok, () => "refused");
        var unlisted = await CheckAsync(options with { JoinOffersFrom = [] });
        Assert.Contains($"{hub.Did}", unlisted.Text);

        Task<Finding> CheckAsync(GossipOptions site) =>
            PeerCheck.RunAsync(hub.Address!, site, null, TimeProvider.System, default);
    }
}
