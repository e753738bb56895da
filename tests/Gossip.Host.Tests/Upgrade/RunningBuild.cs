using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Host.Contracts;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// A node process of one of the <see cref="Builds"/>. It is used only through its HTTP API, and
/// answers are read as plain JSON, so that no test assumes the current build's types.
/// </summary>
internal sealed class RunningBuild : IDisposable
{
    public const string PublicTopic = "news";

    /// <summary>A slow machine must not cause timeouts, which cost a peer penalty points.</summary>
    private const string Settings = """
        gossip.times {
          pull-timeout = 1 m
          write-timeout = 1 m
        }
        """;

    private readonly GossipProcess _process;
    private readonly HttpClient _http;

    private RunningBuild(GossipProcess process, CapturedLog log)
    {
        (_process, Log) = (process, log);
        _http = new() { BaseAddress = new(process.Api), Timeout = GossipProcess.Deadline };
    }

    public CapturedLog Log { get; }

    public string Did => _process.Did;

    public string Listen => _process.Listen;

    public string Api => _process.Api;

    public Uri? Mqtt => _process.Mqtt;

    /// <summary>Starts a node that dials the given peer, or only listens.</summary>
    public static async Task<RunningBuild> StartAsync(
        string build, string data, RunningBuild? dials = null, string hocon = "",
        string listen = "127.0.0.1:0", IEnumerable<string>? variables = null)
    {
        var settings = $"{data}.conf";
        await File.WriteAllTextAsync(settings, $"{Settings}\n{hocon}");
        var log = new CapturedLog();
        string[] arguments =
        [
            "seed", "--json", "--config", settings, "--data", data, "--topic", PublicTopic,
            "--listen", listen, "--api", "127.0.0.1:0",
            .. dials is null ? [] : new[] { "--bootstrap", dials.Listen },
        ];
        var folder = Builds.FolderOf(build);
        return new(await GossipProcess.StartBuildAsync(folder, log, arguments, variables), log);
    }

    public static string PathOf(string topic) => $"/topics/{Uri.EscapeDataString(topic)}";

    public async Task<JsonNode> GetAsync(string path) => await ReadAsync(_http.GetAsync(path));

    public async Task<JsonNode> PostAsync(string path, JsonObject? body = null) => await ReadAsync(
        body is null ? _http.PostAsync(path, null) : _http.PostAsJsonAsync(path, body));

    public async Task<JsonNode> SendAsync(
        HttpMethod method, string path, string body = "", string type = "text/plain")
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = new StringContent(body, System.Text.Encoding.UTF8, type);
        return await ReadAsync(_http.SendAsync(request));
    }

    public Task SignalAsync(string signal) => _process.SignalAsync(signal);

    /// <summary>Publishes a payload, and returns the id of its entry.</summary>
    public async Task<string> PublishAsync(string topic, string payload, string? key = null)
    {
        using var content = new StringContent(payload);
        var query = key is null ? "" : $"?key={key}";
        var answer = await ReadAsync(_http.PostAsync($"{PathOf(topic)}/entries{query}", content));
        return (string)answer["receipts"]![0]!["entry"]!;
    }

    /// <summary>Waits until the node has delivered the given payloads, and no others.</summary>
    public async Task ExpectAsync(string topic, IReadOnlyCollection<string> payloads)
    {
        var (delivered, after) = (new List<string>(), 0L);
        await UntilAsync($"{payloads.Count} payloads in {topic}", async () =>
        {
            var page = await GetAsync($"{PathOf(topic)}/entries?after={after}");
            delivered.AddRange(page["entries"]!.AsArray()
                .SelectMany(entry => entry!["payloads"]!.AsArray())
                .Select(payload => (string)payload!["data"]!));
            after = (long)page["next"]!;
            return delivered.Count >= payloads.Count;
        });
        Assert.Equal(
            payloads.Order(StringComparer.Ordinal), delivered.Order(StringComparer.Ordinal));
    }

    /// <summary>Returns what the node thinks of a peer, or null if it does not list it.</summary>
    public async Task<JsonNode?> ReputationOfAsync(RunningBuild peer) =>
        (await GetAsync("/peers"))["peers"]!.AsArray()
            .FirstOrDefault(listed => (string?)listed!["did"] == peer.Did)?["reputation"];

    public async Task<long> CounterAsync(string name) =>
        (long)(await GetAsync("/status"))["counters"]![name]!;

    /// <summary>Returns the value of a metric that has only one series.</summary>
    public async Task<long> MetricAsync(string name)
    {
        var lines = (await _http.GetStringAsync("/metrics")).Split('\n');
        var series = Assert.Single(lines, line => line.Split('{', ' ')[0] == name);
        return long.Parse(series.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    /// <summary>Runs rounds until this node and its only peer have the same entries.</summary>
    /// <remarks>
    /// A round may be interrupted while the nodes settle on one of two connections. One that ends
    /// as "mended" is not enough: it would do so for ever if the summaries differed.
    /// </remarks>
    public Task ExpectEqualRoundAsync(RunningBuild peer) => UntilAsync(
        "a round that ends equal",
        async () => (await PostAsync("/sync"))["results"]!.AsArray() is [{ } round]
            && (string?)round["did"] == peer.Did
            && (bool)round["equal"]!
            && (string?)round["outcome"] == "equal");

    /// <summary>Waits for a condition. If it is never met, the failure shows the log.</summary>
    public Task UntilAsync(string expected, Func<Task<bool>> condition) =>
        Cluster.UntilAsync(condition, () => $"{expected}. The node logged:\n{Log}");

    /// <summary>Shuts the node down cleanly. Its log is complete afterwards.</summary>
    public async Task StopAsync() => Assert.Equal(ExitCode.Done, await _process.TerminateAsync());

    public void Dispose()
    {
        _http.Dispose();
        _process.Dispose();
    }

    private static async Task<JsonNode> ReadAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{response.RequestMessage?.RequestUri}: {text}");
        return JsonNode.Parse(text)!;
    }
}
