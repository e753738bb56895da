using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Host.Tests.Compatibility;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>The alert rules and the Grafana dashboard, as Prometheus evaluates them.</summary>
[Row("F3")]
[Slow]
public sealed partial class AlertRulesTests : IDisposable
{
    private const string Promtool = "command -v promtool";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-alerts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ShellFact(Promtool)]
    public async Task Every_rule_passes_its_test()
    {
        var tests = SourceTree.Read("deploy/alerts.test.yaml");
        var rules = Alert().Matches(SourceTree.Read("deploy/alerts.yaml"));
        Assert.NotEmpty(rules);
        Assert.All(rules, rule => Assert.Contains(
            $"alertname: {rule.Groups[1].Value}\n", tests, StringComparison.Ordinal));
        await TestAsync(Path.Combine(SourceTree.Root, "deploy", "alerts.test.yaml"));
    }

    [Fact]
    public async Task Every_metric_that_the_rules_and_Grafana_name_is_exported()
    {
        var served = (await MetricSurface.ListAsync()).ToHashSet();

        // Only an application has an outbox, so its metrics are taken from their reference page.
        served.UnionWith(Metric().Matches(SourceTree.Read("docs/reference/ef-core.md"))
            .Where(name => name.Value.StartsWith("gossip_outbox_", StringComparison.Ordinal))
            .Select(name => $"/metrics {name}"));
        foreach (var file in new[] { "deploy/alerts.yaml", "deploy/grafana.json" })
        {
            var named = Metric().Matches(SourceTree.Read(file)).Select(m => m.Value).ToHashSet();
            Assert.True(named.Count > 10);
            Assert.All(named, name => Assert.Contains($"/metrics {name}", served));
        }
    }

    /// <summary>All queries are also loaded as rules, which fails if one is invalid.</summary>
    [ShellFact(Promtool)]
    public async Task Grafana_counts_and_names_a_dead_node()
    {
        using var board = JsonDocument.Parse(SourceTree.Read("deploy/grafana.json"));
        var queries = (
            from panel in board.RootElement.GetProperty("panels").EnumerateArray()
            from target in panel.GetProperty("targets").EnumerateArray()
            select (Title: panel.GetProperty("title").GetString(),
                Text: JsonSerializer.Serialize(target.GetProperty("expr").GetString()!
                    .Replace("$instance", ".*", StringComparison.Ordinal)
                    .Replace("$__rate_interval", "5m", StringComparison.Ordinal)))).ToList();
        await File.WriteAllLinesAsync(
            Path.Combine(_folder, "board.yaml"),
            [
                "groups:", "- name: board", "  rules:",
                .. queries.Select((query, i) => $"  - {{record: query{i}, expr: {query.Text}}}"),
            ]);
        var test = Path.Combine(_folder, "test.yaml");
        await File.WriteAllTextAsync(test, $$"""
            rule_files: [board.yaml]
            tests:
            - interval: 1m
              input_series:
              - {series: 'up{job="shop", instance="a"}', values: 1x20}
              - {series: 'gossip_ready{job="shop", instance="a"}', values: 1x20}
              - {series: 'up{job="shop", instance="b"}', values: 1x4 0x15}
              - {series: 'gossip_ready{job="shop", instance="b"}', values: 1x4 stale}
              - {series: 'up{job="shop", instance="web"}', values: 0x20}
              promql_expr_test:
              - expr: {{Query("Nodes that are down or not ready")}}
                eval_time: 4m
                exp_samples: [{value: 0}]
              - expr: {{Query("Nodes that are down or not ready")}}
                eval_time: 20m
                exp_samples: [{value: 1}]
              - expr: {{Query("State of each node")}}
                eval_time: 20m
                exp_samples:
                - {labels: '{instance="a"}', value: 2}
                - {labels: '{instance="b"}', value: 0}
            """);
        await TestAsync(test);

        string Query(string title) => queries.Single(query => query.Title == title).Text;
    }

    private static async Task TestAsync(string file)
    {
        using var promtool = Process.Start(new ProcessStartInfo("promtool", ["test", "rules", file])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var said = await Task.WhenAll(
            promtool.StandardOutput.ReadToEndAsync(), promtool.StandardError.ReadToEndAsync());
        await promtool.WaitForExitAsync();
        Assert.True(promtool.ExitCode == 0, string.Concat(said));
    }

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();

    [GeneratedRegex("gossip_[a-z_]+")]
    private static partial Regex Metric();
}
