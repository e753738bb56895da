using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

/// <summary>Does whoever scrapes a node see what it counted?</summary>
[Slow]
public sealed partial class MetricsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-metrics-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Row("F3")]
    [Quick]
    public async Task A_scrape_shows_a_known_workload_exactly()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var client = rig.Client();
        for (var i = 0; i < 3; i++)
        {
            using var body = new StringContent($"{i}");
            using var published = await client.PostAsync("/topics/news/entries", body);
            Assert.Equal(HttpStatusCode.OK, published.StatusCode);
        }

        using var foreign = new HttpRequestMessage(HttpMethod.Get, "/status");
        foreign.Headers.Host = "elsewhere.example";
        using var refused = await client.SendAsync(foreign);

        var text = await client.GetStringAsync("/metrics");
        Assert.Contains("\ngossip_payloads_published_total 3\n", text, StringComparison.Ordinal);
        Assert.Contains("\ngossip_ready 1\n", text, StringComparison.Ordinal);
        Assert.Contains("\ngossip_peers_connected 0\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "\ngossip_api_rejected_total{limit=\"host\"} 1\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_limit_has_its_counter_its_use_and_its_bound()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var text = await rig.Client().GetStringAsync("/metrics");
        foreach (var limit in Enum.GetValues<LimitKind>())
        {
            var name = Words().Replace(limit.ToString(), "-$1").ToLowerInvariant();
            Assert.Contains($"\ngossip_limit_rejected_total{{limit=\"{name}\"}} 0\n", text,
                StringComparison.Ordinal);
            Assert.Contains($"\ngossip_limit_max{{limit=\"{name}\"}} ", text,
                StringComparison.Ordinal);
        }

        Assert.Contains("\ngossip_limit_used{limit=\"publishes\"} 0\n", text,
            StringComparison.Ordinal);
    }

    /// <summary>A family's lines stand together, below one line of help and one of type.</summary>
    [Fact]
    public async Task It_is_written_as_Prometheus_reads_it()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var answer = await rig.Client().GetAsync("/metrics");
        Assert.Equal(
            MediaTypeHeaderValue.Parse("text/plain; version=0.0.4; charset=utf-8"),
            answer.Content.Headers.ContentType);

        var text = await answer.Content.ReadAsStringAsync();
        Assert.EndsWith("\n", text, StringComparison.Ordinal);
        string[] lines = text[..^1].Split('\n');
        var (families, at) = (new HashSet<string>(), 0);
        while (at < lines.Length)
        {
            var name = lines[at].Split(' ')[2];
            Assert.True(families.Add(name));
            Assert.StartsWith($"# HELP {name} ", lines[at], StringComparison.Ordinal);
            Assert.Matches($"^# TYPE {name} (counter|gauge|histogram)$", lines[at + 1]);
            var suffix = lines[at + 1].EndsWith("histogram", StringComparison.Ordinal)
                ? "_(bucket|sum|count)"
                : "";
            at += 2;
            var values = 0;
            while (at < lines.Length && !lines[at].StartsWith('#'))
            {
                Assert.Matches(
                    $"^{name}{suffix}({{[a-z]+=\"[a-z0-9.+I-]+\"}})? -?[0-9]+$", lines[at]);
                (at, values) = (at + 1, values + 1);
            }

            Assert.True(values > 0);
        }
    }

    /// <summary>
    /// Entries, commits, peers and rounds of two nodes that meet, exactly. The other's clock is an
    /// hour ahead.
    /// </summary>
    [Fact]
    [Row("F3")]
    public async Task Both_ends_of_an_exchange_count_alike()
    {
        await using var one = await StartAsync([], TimeProvider.System);
        using var histograms = new HistogramListener(one);
        var ahead = new ShiftedClock { Shift = TimeSpan.FromHours(1) };
        await using var other = await StartAsync([one.Address!], ahead);
        using var others = new HistogramListener(other);
        await UntilAsync(() => Rounds(one) > 0 && Rounds(other) > 0);
        var met = Rounds(one);
        for (var i = 0; i < 3; i++)
        {
            await one.PublishAsync(new("news"), new byte[] { 1 }, default);
        }

        await UntilAsync(() => other.Status().Counters["entries-received"] == 3);
        await one.SyncAsync(null, default);

        var text = Scrape(one, histograms);
        Assert.Contains("\ngossip_peers_connected 1\n", text, StringComparison.Ordinal);
        Assert.Contains("\ngossip_deltas_sent_total 3\n", text, StringComparison.Ordinal);
        Assert.Contains("\ngossip_deltas_received_total 0\n", text, StringComparison.Ordinal);
        Assert.Contains($"\ngossip_sync_duration_seconds_count {met + 1}\n", text,
            StringComparison.Ordinal);
        Assert.Contains($"_bucket{{le=\"+Inf\"}} {met + 1}\n", text, StringComparison.Ordinal);
        Assert.Contains("\ngossip_fsync_duration_seconds_count 3\n", text,
            StringComparison.Ordinal);
        Assert.Contains("\ngossip_delivery_lag_seconds_count 0\n", text,
            StringComparison.Ordinal);
        text = Scrape(other, others);
        Assert.Contains("\ngossip_deltas_received_total 3\n", text, StringComparison.Ordinal);
        Assert.Contains("\ngossip_delivery_lag_seconds_bucket{le=\"600\"} 0\n", text,
            StringComparison.Ordinal);
        Assert.Contains("\ngossip_delivery_lag_seconds_bucket{le=\"86400\"} 3\n", text,
            StringComparison.Ordinal);
        Assert.Equal(met + 1, Rounds(one));
        Assert.Equal(
            one.Status().Counters["round-bytes-sent.roots"],
            other.Status().Counters["round-bytes-received.roots"]);
    }

    private static string Scrape(GossipNode node, HistogramListener histograms) =>
        histograms.All.Aggregate(
            new MetricsText().Observe(node), (text, histogram) => text.Add(histogram)).ToString();

    /// <summary>They compare when they meet, and then not by themselves.</summary>
    private Task<GossipNode> StartAsync(string[] bootstrap, TimeProvider time) =>
        GossipNode.StartAsync(new()
        {
            DataDirectory = Path.Combine(_folder, $"{bootstrap.Length}"),
            Network = RigDefaults.Network,
            Listen = "127.0.0.1:0",
            Topics = [new("news")],
            Bootstrap = bootstrap,
            Cluster = false,
            Times = new() { RoundInterval = TimeSpan.FromHours(1) },
        },
        NullLoggerFactory.Instance, time, default);

    private static long Rounds(GossipNode node) => node.Status().Counters
        .Where(counter => counter.Key.StartsWith("rounds-", StringComparison.Ordinal))
        .Sum(counter => counter.Value);

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var late = new CancellationTokenSource(GossipProcess.Deadline);
        while (!condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, late.Token);
        }
    }

    [Fact]
    public void Whatever_a_label_says_it_stays_one_line()
    {
        var text = new MetricsText()
            .Add("a.b", false, "Help.", -1, KeyValuePair.Create("c", (object?)"\"\n\\"))
            .ToString();
        Assert.Equal("# HELP a_b Help.\n# TYPE a_b gauge\na_b{c=\"\\\"\\n\\\\\"} -1\n", text);
    }

    [GeneratedRegex("(?<!^)([A-Z])")]
    private static partial Regex Words();
}
