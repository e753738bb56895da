using System.Text;
using System.Text.Json;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>What <c>gossip trace</c> and <c>gossip diagnose</c> say, and how they end.</summary>
[Slow]
public sealed class DiagnoseCommandTests
{
    [Fact]
    [Row("F5")]
    [Row("G7")]
    [Quick]
    public async Task An_entry_is_traced_and_what_is_missing_diagnosed()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var entry = (await rig.Node.PublishAsync(
            new("news"), Encoding.UTF8.GetBytes("hello"), default)).Entry;

        var (code, output) = await RunAsync($"trace {entry}"[..26]);
        Assert.Equal(ExitCode.Done, code);
        Assert.Contains($"entry {entry}", output, StringComparison.Ordinal);
        Assert.Contains("published", output, StringComparison.Ordinal);

        (code, output) = await RunAsync($"diagnose --entry {entry} --wait 5");
        Assert.Equal(ExitCode.Done, code);
        Assert.StartsWith($"Q2 {rig.Node.Did} has delivered", output, StringComparison.Ordinal);

        var nobody = Gossip.Actors.Keys.P256Signer.Generate().Self;
        (code, output) = await RunAsync($"diagnose --entry {entry} --to {nobody} --json");
        Assert.Equal(ExitCode.Failed, code);
        Assert.Equal("P2", JsonElement.Parse(output)
            .GetProperty("findings")[0].GetProperty("code").GetString());

        (code, output) = await RunAsync($"diagnose --all-missing --to {nobody}");
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("1 entry of news", output, StringComparison.Ordinal);

        (code, _) = await RunAsync("diagnose --all-missing --fix");
        Assert.Equal(ExitCode.Done, code);

        async Task<(int Code, string Output)> RunAsync(string line)
        {
            var (exit, text, _) = await InProcess.RunAsync(
                [.. line.Split(' '), "--api", rig.Server.Address]);
            return (exit, text);
        }
    }
}
