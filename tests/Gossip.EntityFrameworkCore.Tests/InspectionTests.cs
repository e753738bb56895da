using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Runs the generator of Microsoft.Extensions.ApiDescription.Server as a build does.
/// </summary>
[Slow]
[Row("G53")]
public sealed class InspectionTests : IDisposable
{
    private const string Name = "InspectedService";

    private static readonly string Binaries = Path.GetFullPath(Path.Combine(
        AppContext.BaseDirectory, "..", "..", Name,
        new DirectoryInfo(AppContext.BaseDirectory).Name));

    private static readonly string Service = Path.Combine(Binaries, Name);

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-inspect-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task The_generator_gets_its_document_and_starts_nothing(
        bool usesAkka, bool hasSettings)
    {
        var output = await RunAsync(
            usesAkka, hasSettings,
            "exec", "--depsFile", $"{Service}.deps.json",
            "--runtimeConfig", $"{Service}.runtimeconfig.json",
            Path.Combine(Binaries, "GetDocument.Insider.dll"),
            "--assembly", $"{Service}.dll", "--project", Name, "--output", _folder,
            "--file-list", Path.Combine(_folder, "list"), "--tools-directory", Binaries);

        Assert.Contains("/orders", await File.ReadAllTextAsync($"{_folder}/{Name}.json"));
        Assert.All(
            ["Groups: 0", "Listens: False", "MQTT: not-started", "Relays: 0", "Publish: no-store"],
            line => Assert.Contains(line, output));
        Assert.DoesNotContain("Handled: ", output);
        Assert.DoesNotContain("BackgroundService failed", output);
        Assert.False(Directory.Exists(Path.Combine(_folder, "data")));
        Assert.False(HasRecordedEnvironment());
    }

    [Fact]
    public async Task The_same_application_starts_everything_by_itself()
    {
        var output = await RunAsync(usesAkka: false, hasSettings: true, $"{Service}.dll");

        Assert.All(
            ["Listens: True", "MQTT: works", "Relays: 1", "Publish: works", "Handled: waiting"],
            line => Assert.Contains(line, output));
        Assert.True(Directory.Exists(Path.Combine(_folder, "data")));
        Assert.True(HasRecordedEnvironment());
    }

    private bool HasRecordedEnvironment() => Directory.GetFiles(_folder, "shop.db*")
        .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf("*environment"u8) >= 0);

    private async Task<string> RunAsync(bool usesAkka, bool hasSettings, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            Environment = { ["UseAkka"] = $"{usesAkka}", ["DOTNET_URLS"] = "http://127.0.0.1:0" },
        };
        if (hasSettings)
        {
            start.Environment["Gossip__DataDirectory"] = "data";
            start.Environment["Gossip__Listen"] = "127.0.0.1:0";
        }

        using var process = Process.Start(start)!;
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync()
                .WaitAsync(TimeSpan.FromMinutes(5), TimeProvider.System);
            await process.WaitForExitAsync();
            Assert.True(process.ExitCode == 0, output);
            return output;
        }
        finally
        {
            process.Kill();
        }
    }
}
