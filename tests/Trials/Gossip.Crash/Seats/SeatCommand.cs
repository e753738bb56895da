using System.CommandLine;
using System.Text.Json;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>The options of <c>--seats</c>, and the loop over its seeds.</summary>
internal static class SeatCommand
{
    public static readonly Option<int> Seats = CrashCommand.Number("--seats", 0, 0, 100_000,
        "Instead run three services on one PostgreSQL database through overlapping faults, with "
        + "so many seeds from --seed on");

    private static readonly Option<int> Seconds = CrashCommand.Number("--seconds", 300, 1, 86_400,
        "With --seats: for how long each seed begins new faults");

    private static readonly Option<int> Patience = CrashCommand.Number("--patience", 180, 1, 3_600,
        "With --seats: after how many seconds without a fault a missing message counts as lost");

    private static readonly Option<int> LateLimit = CrashCommand.Number("--late-limit", 0, 0, 3_600,
        "With --seats: fail if a frozen instance makes another service so many seconds late, or "
        + "with 0 only report it");

    private static readonly Option<int> ProbeLimit = CrashCommand.Number("--probe-limit", 0, 0, 15,
        "With --seats: fail if a probe takes more than so many seconds, or with 0 only report it");

    private static readonly Option<int> Slowdown = CrashCommand.Number("--slowdown", 1, 1, 100,
        "With --seats: send so many times fewer calls, for a busy machine");

    private static readonly Option<string?> Faults = new("--faults")
    {
        HelpName = "KIND,...",
        Description = "With --seats: only these kinds of faults, none, or managed for those of a "
            + $"managed database. The kinds are: {Kinds}.",
    };

    private static readonly Option<SeatRoutes> Routes = new("--routes")
    {
        Description = "With --seats: how the instances can reach each other.",
    };

    private static readonly Option<SeatDatabases> Databases = new("--databases")
    {
        Description = "With --seats: whether the services share a database, or have one each.",
    };

    private static readonly Option<bool> Each = new("--each")
    {
        Description = "With --seats: each seed continues until it has had each kind of fault.",
    };

    private static readonly Option<bool> Release = new("--release")
    {
        Description = "With --seats: the instances run the last release.",
    };

    private static readonly Option<bool> Upgrade = new("--upgrade")
    {
        Description = "With --seats: the instances run the last release, and a rolling deployment "
            + "upgrades them before the other faults begin.",
    };

    public static Option[] Options =>
    [
        Seats, Seconds, Faults, Routes, Databases,
        Each, Release, Upgrade, Patience, LateLimit, ProbeLimit, Slowdown,
    ];

    private static string Kinds => string.Join(", ", SeatFault.All.Select(fault => fault.Name));

    public static async Task<int> RunAsync(
        ParseResult result, int firstSeed, Terminal terminal, CancellationToken stop)
    {
        var settings = ReadSettings(result, firstSeed);
        if (PostgresServer.Programs is null)
        {
            throw CommandException.Usage("--seats needs PostgreSQL: apt-get install postgresql");
        }

        if (settings is { Databases: SeatDatabases.Separate } and ({ IsManaged: true }
            or { Routes: SeatRoutes.None or SeatRoutes.OneWay }))
        {
            throw CommandException.Usage(
                "--databases Separate needs the usual faults, and --routes All or NoLink.");
        }

        if (settings.Builds != SeatBuilds.Current && !File.Exists(SeatInstance.ReleaseProgram))
        {
            throw CommandException.Usage("The services are not built for the last release. Run: "
                + ".ci/release && dotnet build -c Release tests/Releases/ReleaseService");
        }

        var hasPassed = true;
        for (var i = 0; i < result.GetValue(Seats) && !stop.IsCancellationRequested; i++)
        {
            var report = await new SeatRun(settings with { Seed = firstSeed + i }, terminal.Note)
                .RunAsync(stop);
            terminal.Print(JsonSerializer.Serialize(report, CrashJson.Shared.SeatReport));
            hasPassed &= report.IsFaultless;
        }

        return hasPassed ? ExitCode.Done : ExitCode.Failed;
    }

    private static SeatSettings ReadSettings(ParseResult result, int seed) => new(seed)
    {
        Duration = TimeSpan.FromSeconds(result.GetValue(Seconds)),
        FaultsMin = result.GetValue(Each) ? ReadFaults(result).Count : 1,
        Patience = TimeSpan.FromSeconds(result.GetValue(Patience)),
        LatenessMax = ReadLimit(result, LateLimit),
        Slowdown = result.GetValue(Slowdown),
        UsesProbes = true,
        ProbeTimeMax = ReadLimit(result, ProbeLimit),
        Faults = ReadFaults(result),
        Routes = result.GetValue(Routes),
        Databases = result.GetValue(Databases),
        Builds = (result.GetValue(Release), result.GetValue(Upgrade)) switch
        {
            (true, true) => throw CommandException.Usage("Give either --release or --upgrade."),
            (true, _) => SeatBuilds.Release,
            (_, true) => SeatBuilds.Upgrade,
            _ => SeatBuilds.Current,
        },
    };

    private static TimeSpan? ReadLimit(ParseResult result, Option<int> option) =>
        result.GetValue(option) is > 0 and var seconds ? TimeSpan.FromSeconds(seconds) : null;

    private static IReadOnlyList<SeatFault> ReadFaults(ParseResult result) =>
        result.GetValue(Faults) switch
        {
            null => SeatFault.Usual,
            "none" => [],
            "managed" => SeatFault.Managed,
            var names => [.. names.Split(',').Distinct().Select(FindFault)],
        };

    private static SeatFault FindFault(string name) =>
        SeatFault.All.FirstOrDefault(fault => fault.Name == name)
        ?? throw CommandException.Usage($"There is no fault '{name}'. The kinds are: {Kinds}.");
}
