using System.Diagnostics;
using System.Globalization;
using Gossip.Tests;

namespace Gossip.Crash.Tests;

/// <summary>Does a consumer group get past a message whose handler kills its process?</summary>
[Slow]
[Row("G23")]
public sealed class FatalMessageTests : IDisposable
{
    private readonly DirectoryInfo _directory =
        Directory.CreateTempSubdirectory("gossip-crash-test-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task It_becomes_a_dead_letter_and_the_messages_beside_it_are_handled_once()
    {
        // Two deaths find the suspects, and each further one is an attempt.
        const int Deaths = 2 + FatalMessageVictim.MaxAttempts;
        var lines = new List<string>();
        for (var life = 0; life <= Deaths; life++)
        {
            var (exitCode, output) = await RunAsync(life);
            Assert.True((exitCode == 0) == (life == Deaths), $"Life {life} ended with {exitCode}.");
            lines.AddRange(
                output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));
        }

        Assert.Equal(["dead letter fatal", "handled first", "handled last"], lines.Order());
    }

    private async Task<(int ExitCode, string Output)> RunAsync(int life)
    {
        string[] arguments =
        [
            typeof(FatalMessageVictim).Assembly.Location, FatalMessageVictim.Verb,
            _directory.FullName, life.ToString(CultureInfo.InvariantCulture),
        ];
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync(deadline.Token);
            await process.WaitForExitAsync(deadline.Token);
            return (process.ExitCode, output);
        }
        finally
        {
            process.Kill();
        }
    }
}
