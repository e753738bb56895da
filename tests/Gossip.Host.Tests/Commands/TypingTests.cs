using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Command lines that people try without reading the help.</summary>
[Slow]
public sealed class TypingTests
{
    [Theory]
    [InlineData("stauts", "Unknown command 'stauts'. Did you mean 'status'? See: gossip --help")]
    [InlineData("Status", "Did you mean 'status'?")]
    [InlineData("tial news", "Did you mean 'tail'?")]
    [InlineData("pub news", "Did you mean 'publish'?")]
    [InlineData("subscribe news", "Did you mean 'tail'?")]
    [InlineData("xyzzy", "Unknown command 'xyzzy'. See: gossip --help")]
    [InlineData("topics jion news", "Did you mean 'topics join'? See: gossip topics --help")]
    [InlineData("subscription ls", "Did you mean 'subscription list'?")]
    [InlineData("help pubilsh", "Did you mean 'publish'?")]
    [InlineData("publish --topic news --message hi", "Unknown option '--topic'.")]
    [InlineData("status --jsno", "Unknown option '--jsno'. Did you mean '--json'?")]
    [InlineData("publish news --mesage hello", "Did you mean '--message'?")]
    [InlineData("publish news hello world", "put it in quotes after --message.")]
    [InlineData("publish news --whoel", "Did you mean '--whole'?")]
    public async Task A_typo_gets_a_suggestion(string line, string message)
    {
        var (code, output, error) = await InProcess.RunAsync(line.Split(' '));

        Assert.Equal((ExitCode.Usage, ""), (code, output));
        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData]
    [InlineData("publish")]
    [InlineData("topics", "join")]
    public async Task The_help_command_prints_what_the_help_option_prints(params string[] command)
    {
        var help = await InProcess.RunAsync(["help", .. command]);

        Assert.Equal(await InProcess.RunAsync([.. command, "--help"]), help);
        Assert.Contains("Usage:", help.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_version_command_needs_no_node()
    {
        var (code, text, _) = await InProcess.RunAsync("version");
        var (_, json, _) = await InProcess.RunAsync("version", "--json");

        using var versions = JsonDocument.Parse(json);
        Assert.Equal(ExitCode.Done, code);
        Assert.Matches(@"^\d+\.\d+\.\d+", text);
        var version = versions.RootElement.GetProperty("version").GetString();
        Assert.StartsWith(version, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_is_too_long_for_a_URL_is_named_as_the_cause()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var (_, _, error) = await InProcess.RunAsync(
            "topics", "show", new string('a', 20_000), "--api", rig.Server.Address);

        Assert.Contains("URL is too long", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Peers_list_is_the_same_as_peers_and_the_probes_answer_HEAD()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var listed = await InProcess.RunAsync("peers", "list", "--api", rig.Server.Address);

        Assert.Equal(await InProcess.RunAsync("peers", "--api", rig.Server.Address), listed);
        Assert.StartsWith("STATE", listed.Output, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, await HeadAsync("/healthz"));
        Assert.Equal(HttpStatusCode.OK, await HeadAsync("/readyz"));
        await rig.Server.BeginStopAsync();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await HeadAsync("/readyz"));

        async Task<HttpStatusCode> HeadAsync(string path)
        {
            using var request = new HttpRequestMessage(HttpMethod.Head, path);
            using var response = await rig.Client().SendAsync(request);
            return response.StatusCode;
        }
    }

    /// <summary>A named tail writes to its pipe directly, and others use the console.</summary>
    [ShellFact("true")]
    public async Task A_value_in_Latin1_is_refused_and_the_same_in_UTF8_is_stored()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var put = $"dotnet '{Path.Combine(AppContext.BaseDirectory, "gossip.dll")}' latest put "
            + $"--api {rig.Server.Address} prices";
        var script = $"{put} valid café; {put} latin $(printf 'caf\\351') 2>&1";
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true })!;

        Assert.Contains("is not valid UTF-8", await shell.StandardOutput.ReadToEndAsync());
        var values = await rig.Node.OpenLatestAsync<string>("prices");
        Assert.Equal("valid", Assert.Single(await values.ListAsync()).Key);
    }

    [ShellFact("true")]
    public async Task Output_is_UTF8_whatever_the_locale_is()
    {
        const string text = "żółć 日本語";
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishAsync(new("news"), Encoding.UTF8.GetBytes(text), default);
        var gossip = $"dotnet '{Path.Combine(AppContext.BaseDirectory, "gossip.dll")}'";
        var script = $"{gossip} tail news --name s --count 1 --api {rig.Server.Address}; "
            + $"{gossip} config show --network '{text}' | grep -a gossip.network";
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", script])
        {
            Environment = { ["LC_ALL"] = "en_US.ISO-8859-1" },
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.UTF8,
        })!;

        Assert.Equal(
            $"{text}\ngossip.network = \"{text}\"\n",
            await shell.StandardOutput.ReadToEndAsync().WaitAsync(GossipProcess.Deadline));
    }
}
