using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Runs an application in which System.Text.Json uses no reflection by default.</summary>
[Slow]
[Row("G54")]
public sealed class ReflectionOffTests : IDisposable
{
    private const string Name = "GeneratedJsonService";

    private static readonly string Service = Path.GetFullPath(Path.Combine(
        AppContext.BaseDirectory, "..", "..", Name,
        new DirectoryInfo(AppContext.BaseDirectory).Name, $"{Name}.dll"));

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-json-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_node_and_all_packages_work_with_a_generated_context()
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", [Service])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var reading = Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(3), TimeProvider.System)
            .ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
                | ConfigureAwaitOptions.ContinueOnCapturedContext);
        process.Kill();
        await process.WaitForExitAsync();
        var output = string.Concat(await reading);

        Assert.True(process.ExitCode == 0, output);
        Assert.All(
            [
                "Reflection: False",
                "Group: Invoice { OrderId = 17 }",
                """JSON: {"id":17,"state":"Paid"}""",
                "Latest: Order { Id = 17, State = Paid }",
                "Actor: 17",
                "Entity: Balance { Amount = 5 }",
                "Other command: command-conflict",
                "\"Amount\"",
                "Cache: invalidated",
                "MQTT: by",
            ],
            line => Assert.Contains(line, output));
        Assert.DoesNotContain("Reflection-based", output);
    }
}
