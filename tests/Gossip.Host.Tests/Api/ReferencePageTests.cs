using System.Text.RegularExpressions;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Tests.Compatibility;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>The pages of error codes, problems and metrics list what the program has.</summary>
[Row("F12")]
[Slow]
public sealed partial class ReferencePageTests
{
    [Fact]
    public void Every_error_code_of_the_library_is_listed_with_its_status()
    {
        var page = SourceTree.Read("docs/reference/error-codes.md");
        Assert.DoesNotContain(
            ErrorCodes.Statuses,
            code => !page.Contains($"| `{code.Key}` | {code.Value} |", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_other_listed_code_is_one_of_the_HTTP_API()
    {
        var host = string.Concat(HostSources.All.Select(SourceTree.Read));
        var listed = Code().Matches(SourceTree.Read("docs/reference/error-codes.md"))
            .Select(match => match.Groups[1].Value).Except(ErrorCodes.Statuses.Keys).ToList();
        Assert.NotEmpty(listed);
        Assert.DoesNotContain(
            listed, code => !host.Contains($"\"{code}\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_pages_list_the_metrics_that_a_node_and_an_MQTT_listener_serve()
    {
        var served = (await MetricSurface.ListAsync())
            .Select(item => Served().Match(item)).Where(match => match.Success)
            .Select(match => match.Groups[1].Value);
        var pages = SourceTree.Read("docs/reference/metrics.md")
            + SourceTree.Read("docs/reference/mqtt.md");
        var listed = Listed().Matches(pages).Select(match => match.Groups[1].Value);
        Assert.Equal(served.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [Fact]
    [Row("G33")]
    public void The_page_of_problems_lists_the_codes_of_all_packages()
    {
        var codes = SourceTree.CSharp
            .Where(file => file.StartsWith("src/", StringComparison.Ordinal)
                && file.EndsWith("ProblemCodes.cs", StringComparison.Ordinal))
            .SelectMany(file => Constant().Matches(SourceTree.Read(file)));
        var listed = Code().Matches(SourceTree.Read("docs/reference/problems.md"));

        Assert.Equal(
            codes.Select(match => match.Groups[1].Value).Order(StringComparer.Ordinal),
            listed.Select(match => match.Groups[1].Value).Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"const string \w+ = ""([^""]+)"";")]
    private static partial Regex Constant();

    [GeneratedRegex(@"(?m)^\| `([a-z-]+)` \|")]
    private static partial Regex Code();

    [GeneratedRegex(@"^/metrics (\w+): ")]
    private static partial Regex Served();

    [GeneratedRegex(@"`(gossip_\w+)")]
    private static partial Regex Listed();
}
