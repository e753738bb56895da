using System.Text.Json.Nodes;
using Gossip.Actors.Network.Remoting;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;

namespace Gossip.Host.Tests.Accidents;

/// <summary>
/// Starts the processes of a cluster or a fleet. To see that the tests fail with a release, set
/// <c>ACCIDENT_BUILD</c> to its commit.
/// </summary>
internal sealed class AccidentRig : IDisposable
{
    public const string News = RunningBuild.PublicTopic;
    public const string OwnSite = "site@hub";
    public const string Oslo = "site/oslo@hub";

    private static readonly string Build =
        Environment.GetEnvironmentVariable("ACCIDENT_BUILD") ?? Builds.Current;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-");
    private readonly List<RunningBuild> _nodes = [];
    private readonly string _hubAddress = Ports.FindAddress();

    public static string[] Texts(string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(number => $"{prefix}-{number}")];

    public static async Task PublishAllAsync(RunningBuild node, string topic, string[] texts)
    {
        foreach (var text in texts)
        {
            await node.PublishAsync(topic, text);
        }
    }

    /// <summary>Waits for exactly these problems.</summary>
    public static Task ExpectProblemsAsync(RunningBuild node, params string[] codes) =>
        node.UntilAsync(
            $"the problems [{string.Join(' ', codes)}]",
            async () => (await node.GetAsync("/status"))["problems"]!.AsArray()
                .Select(problem => (string)problem!["code"]!).ToHashSet().SetEquals(codes));

    /// <summary>Adds a site to its hub, and waits until it may publish.</summary>
    public static async Task EnrolAsync(RunningBuild hub, RunningBuild site, string query = "")
    {
        var oslo = new JsonObject { ["name"] = "oslo", ["nodes"] = new JsonArray(site.Did) };
        await hub.PostAsync($"/fleet/sites{query}", new() { ["sites"] = new JsonArray(oslo) });
        await site.UntilAsync("its topic", async () =>
            (await site.GetAsync("/topics"))["topics"]!.AsArray().Any(topic =>
                $"{topic!["name"]}".StartsWith("site/", StringComparison.Ordinal)
                && (bool?)topic["policy"]?["mayWrite"] == true));
    }

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    public Task<RunningBuild> StartHubAsync(string data = "hub") =>
        StartAsync(PathOf(data), "preset = hub", _hubAddress);

    public Task<RunningBuild> StartSiteAsync(string data, string hub) => StartAsync(
        data,
        $"""preset = site, bootstrap = ["{_hubAddress}"], join-offers-from = ["{hub}"]""",
        "127.0.0.1:0");

    public Task<RunningBuild> StartMemberAsync(
        string name, string? bootstrap, string settings = "", string listen = "127.0.0.1:0",
        IEnumerable<string>? variables = null)
    {
        var dials = bootstrap is null ? "" : $"\"{bootstrap}\"";
        MemberSecret.CreateIfMissing(PathOf("member.secret"));
        var secret = $"member-secret-file = \"{PathOf("member.secret")}\"";
        return StartAsync(
            PathOf(name), $"{secret}, bootstrap = [{dials}], {settings}", listen, variables);
    }

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _folder.Delete(recursive: true);
    }

    private async Task<RunningBuild> StartAsync(
        string data, string settings, string listen, IEnumerable<string>? variables = null)
    {
        var hocon = $"gossip {{ cluster = off, times.redial-max = 1 s, {settings} }}";
        var node = await RunningBuild.StartAsync(Build, data, null, hocon, listen, variables);
        _nodes.Add(node);
        return node;
    }
}
