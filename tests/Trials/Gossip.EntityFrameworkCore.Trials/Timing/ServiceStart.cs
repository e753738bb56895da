using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using static Gossip.EntityFrameworkCore.Trials.StartingService;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Compares the restart of a <see cref="StartingService"/> with and without Gossip, in alternating
/// pairs and with the default settings of .NET.
/// </summary>
internal static class ServiceStart
{
    public static async Task<string> RunAsync(Shop shop, int pairs)
    {
        if (!shop.Connection.StartsWith("Host=", StringComparison.Ordinal))
        {
            return "This benchmark needs a shared database. Add --postgres.";
        }

        // The first start creates the seat, which the others take over.
        var runtime = WriteDefaultRuntime(shop);
        await StartAsync(shop, runtime, hasGossip: true);
        List<Start> with = [];
        List<Start> without = [];
        for (var i = 0; i < pairs; i++)
        {
            with.Add(await StartAsync(shop, runtime, hasGossip: true));
            without.Add(await StartAsync(shop, runtime, hasGossip: false));
        }

        var ratio = Median(with.Zip(without, (one, other) => one.Seconds / other.Seconds));
        var stages =
            from stage in with.SelectMany(start => start.Stages)
            group stage.Duration.TotalMilliseconds by stage.Stage into times
            select $"{times.Key} {Median(times):F0} ({Percentile(times, 99):F0})";
        return $"With Gossip: {Describe(with)}\nWithout it: {Describe(without)}\n"
            + $"Median ratio: {ratio:F2}. Stages in ms, with the 99th percentile in brackets: "
            + $"{string.Join(", ", stages)}.";
    }

    private static string Describe(List<Start> starts) =>
        $"ready after {Median(starts.Select(start => start.Seconds)):F2} s, 99th percentile "
        + $"{Percentile(starts.Select(start => start.Seconds), 99):F2} s, at most "
        + $"{starts.Max(start => start.Seconds):F2} s, with "
        + $"{Median(starts.Select(start => start.CpuSeconds)):F2} CPU s and "
        + $"{Median(starts.Select(start => (double)start.CompiledMethods)):F0} compiled methods.";

    private static double Median(IEnumerable<double> values) => Percentile(values, 50);

    private static double Percentile(IEnumerable<double> values, int percent)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length * percent / 100];
    }

    /// <summary>This program has the runtime settings of a node, unlike an application.</summary>
    private static string WriteDefaultRuntime(Shop shop)
    {
        var own = Path.ChangeExtension(typeof(Shop).Assembly.Location, "runtimeconfig.json");
        var settings = JsonNode.Parse(File.ReadAllText(own))!;
        settings["runtimeOptions"]!.AsObject().Remove("configProperties");
        var path = shop.PathOf("default.runtimeconfig.json");
        File.WriteAllText(path, settings.ToJsonString());
        return path;
    }

    private static async Task<Start> StartAsync(Shop shop, string runtime, bool hasGossip)
    {
        string[] arguments =
        [
            "exec", "--runtimeconfig", runtime, typeof(Shop).Assembly.Location,
            Command, shop.Connection, $"{hasGossip}",
        ];
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var log = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? JsonSerializer.Deserialize<Start>(output)!
            : throw new InvalidOperationException($"The service has failed: {await log}");
    }
}
