using System.Text.RegularExpressions;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The dashboard's files, without a browser.</summary>
public sealed partial class PageTests : IDisposable
{
    private const string Folder = "src/Gossip.AspNetCore/Api/Dashboard/Page/";

    private readonly string _tokens = Directory.CreateTempSubdirectory("gossip-page-").FullName;

    private static readonly string[] Names = [.. SourceTree.Files
        .Where(file => file.StartsWith(Folder, StringComparison.Ordinal))
        .Select(file => file[Folder.Length..])];

    public static TheoryData<string> Files => [.. Names];

    public void Dispose() => Directory.Delete(_tokens, recursive: true);

    [Fact]
    [Row("G8")]
    public async Task Strangers_get_the_page_and_nothing_of_the_node()
    {
        var (path, _) = ApiRig.Tokens(_tokens);
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        var client = rig.Client();
        foreach (var bare in new[] { "/", "/dashboard" })
        {
            using var answer = await client.GetAsync(bare);
            Assert.Equal("dashboard/", $"{answer.Headers.Location}");
        }

        foreach (var file in Names.Append(""))
        {
            using var answer = await client.GetAsync($"/dashboard/{file}");
            Assert.Equal(
                (200, Type(file), "nosniff", "DENY"),
                ((int)answer.StatusCode, answer.Content.Headers.ContentType?.MediaType,
                    One("X-Content-Type-Options"), One("X-Frame-Options")));
            var policy = One("Content-Security-Policy");
            Assert.StartsWith("default-src 'none'; script-src 'self'; ", policy,
                StringComparison.Ordinal);
            Assert.Contains("require-trusted-types-for 'script'", policy, StringComparison.Ordinal);
            Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);

            string One(string name) => Assert.Single(answer.Headers.GetValues(name));
        }

        Assert.Equal((404, "route-unknown"), await AskAsync("/dashboard/nothing.js"));
        Assert.Equal((404, "route-unknown"), await AskAsync("/dashboard/..%2freference.conf"));
        Assert.Equal((401, "token-needed"), await AskAsync("/dashboard/stream"));

        async Task<(int Status, string Code)> AskAsync(string asked)
        {
            using var answer = await client.GetAsync(asked);
            return await ApiAnswer.ReadAsync(answer);
        }
    }

    /// <summary>Payloads, names and reasons are written by strangers.</summary>
    [Theory]
    [MemberData(nameof(Files))]
    public void A_file_needs_only_its_neighbours_and_makes_no_markup_of_text(string file)
    {
        var text = SourceTree.Read(Folder + file)
            .Replace("http://www.w3.org/2000/svg", "", StringComparison.Ordinal);
        Assert.DoesNotMatch(Dangerous(), text);
        Assert.All(
            Named().Matches(text).Select(match => match.Groups[1].Value),
            other => Assert.True(File.Exists(Path.Combine(SourceTree.Root, Folder, other)), other));
    }

    private static string Type(string file) => Path.GetExtension(file) switch
    {
        ".js" => "text/javascript",
        ".css" => "text/css",
        ".svg" => "image/svg+xml",
        _ => "text/html",
    };

    [GeneratedRegex(@"://|innerHTML|outerHTML|insertAdjacent|document\.write|eval\(| style=")]
    private static partial Regex Dangerous();

    [GeneratedRegex(@"(?:from '\./|(?:src|href)="")([^#'""]+)['""]")]
    private static partial Regex Named();
}
