using System.Diagnostics;
using System.Text.RegularExpressions;
using Gossip.Host.Configuration;
using Gossip.Tests;

namespace Gossip.Host.Tests.Configuration;

/// <summary>Runs the program with the variables and the file of the container image.</summary>
[Slow]
public sealed partial class ImageSettingsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_image_is_closed_unless_the_file_of_the_user_opens_it()
    {
        var text = SourceTree.Read("deploy/Dockerfile");
        var variables =
            Variable().Matches(text).ToDictionary(m => m.Groups[1].Value, m => m.Groups[2].Value);
        Assert.Contains($"> {variables[EnvironmentNames.Config]}", text, StringComparison.Ordinal);
        var image = variables[EnvironmentNames.Config] = Path.Combine(_folder, "image.conf");
        var own = Path.Combine(_folder, "own.conf");
        await File.WriteAllLinesAsync(
            image, Setting().Matches(text).Select(m => m.Groups[1].Value));
        await File.WriteAllTextAsync(own, "gossip.members-only = off");

        var (closed, open) = (await ShowAsync(), await ShowAsync("--config", own));

        Assert.Matches("members-only = (on|true)", closed);
        Assert.Contains("member.secret", closed, StringComparison.Ordinal);
        Assert.Matches("members-only = (off|false)", open);
        Assert.DoesNotContain("member.secret", open, StringComparison.Ordinal);

        async Task<string> ShowAsync(params string[] flags)
        {
            var program = Path.Combine(AppContext.BaseDirectory, "gossip.dll");
            var start = new ProcessStartInfo("dotnet", [program, "config", "show", .. flags])
            {
                RedirectStandardOutput = true,
            };
            variables.ToList().ForEach(pair => start.Environment[pair.Key] = pair.Value);
            using var process = Process.Start(start)!;
            return await process.StandardOutput.ReadToEndAsync().WaitAsync(GossipProcess.Deadline);
        }
    }

    [GeneratedRegex(@"\b(GOSSIP_\w+)=(\S+)")]
    private static partial Regex Variable();

    [GeneratedRegex(@"'(gossip\..+)'")]
    private static partial Regex Setting();
}
