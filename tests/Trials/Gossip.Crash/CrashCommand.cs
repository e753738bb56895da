using System.CommandLine;
using System.Text.Json;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Crash;

/// <summary>What can be asked on the command line, and how does it end?</summary>
internal static class CrashCommand
{
    /// <summary>
    /// The load was too low for kills to show anything: neither passed nor failed.
    /// </summary>
    private const int Void = 3;

    // Few, so that a control is quick; payloads that one node alone holds.
    private const int ControlKills = 3;
    private const int ControlPayloads = 20;
    private const int DestroysDefault = 100;
    private const int ActorKills = 10;
    private const int ActorsPerTopic = 10;

    private static readonly Option<int> Kills = Number("--kills", 200, 0, 100_000,
        "How many kills under load, each on its data again");

    private static readonly Option<int> Destroys = new("--destroy")
    {
        HelpName = "N",
        Arity = ArgumentArity.ZeroOrOne,
        Description = "So many kills under load whose node loses its disk, every other one its key "
            + $"too; publishes wait for a peer. Without N: {DestroysDefault}. Then --kills is 0 "
            + "unless given.",
    };

    private static readonly Option<int> TopicActors = Number("--topic-actors", 0, 0, 100_000,
        "Instead kill one process with so many topic actors, ten on each topic, "
        + $"{ActorKills} times unless --kills is given, and recount what they counted");

    private static readonly Option<int> PowerCuts = Number("--power-cuts", 0, 0, 2_000,
        "Instead cut the power of one node's disk so often (a loop mount: as root); --control "
        + "runs its store with synchronous=NORMAL");

    private static readonly Option<bool> EarlyPush = new("--early-push")
    {
        Description = "With --power-cuts: publishes wait for a peer, which gets each entry while "
            + "its commit runs. It has no control.",
    };

    private static readonly Option<int> Entities = Number("--entities", 0, 0, 100_000,
        "Instead kill one process with entities, their effects and checkpoints so often");

    private static readonly Option<int> Groups = Number("--groups", 0, 0, 100_000,
        "Instead kill a worker of a consumer group so often, and shut one down as often");

    private static readonly Option<int> Replace = Number("--replace", 0, 0, 100,
        "Instead replace each of three nodes by an empty one so often, as soon as /readyz allows "
        + "it; --control does not wait for /readyz");

    private static readonly Option<int> MqttFaults = Number("--mqtt", 0, 0, 100_000,
        "Instead kill or partition two nodes with MQTT clients so often; --control gives the "
        + "clients clean sessions");

    private static readonly Option<bool> Accidents = new("--accidents")
    {
        Description = "With --mqtt: pause, partition and restore the nodes, and also check "
            + "retained values and subscriptions.",
    };

    private static readonly Option<int> Megabytes = Number("--megabytes", 300, 1, 100_000,
        "The size of the topic before --replace begins");

    private static readonly Option<int> Nodes = Number("--nodes", 3, 2, CrashSettings.NodesMax,
        "How many node processes");

    private static readonly Option<int> Rate = Number("--rate", 100, 1, 100_000,
        "Payloads a second, over all nodes, beside the bursts to a node about to be killed");

    private static readonly Option<int> Seed = Number("--seed", 1, 0, int.MaxValue,
        "Decides whom to kill, and when");

    private static readonly Option<DirectoryInfo?> Keep = new("--keep")
    {
        HelpName = "DIR",
        Description = "Keep the nodes' data there: a directory that is empty or missing.",
    };

    private static readonly Option<bool> Control = new("--control")
    {
        Description = "Destroy acknowledged payloads on purpose: passes when they are missed. With "
            + "--destroy: no publish waits for a peer, and nobody pushes.",
    };

    private static readonly Option<bool> NoPush = new("--no-push")
    {
        Description = "Nodes do not push: what peers hold, they pulled.",
    };

    // Nodes live for seconds here, and inherit this: what serves a long run slows their start.
    private static readonly (string Name, string Value)[] ShortLives =
    [
        ("DOTNET_TieredPGO", "0"),
        ("DOTNET_TC_CallCounting", "0"),
        ("DOTNET_gcConcurrent", "0"),
        ("DOTNET_EnableWriteXorExecute", "0"),
    ];

    public static async Task<int> RunAsync(string[] args)
    {
        var root = new RootCommand(
            "Kills node processes under load and checks what they promised.\n\nExit codes: "
            + "0 passed, 1 failed, 2 usage, 3 void: too little load to show anything.")
        {
            Kills, Destroys, Nodes, Rate, Seed, Keep, Control, NoPush, TopicActors, PowerCuts,
            EarlyPush, MqttFaults, Accidents,
            Entities, Groups, Replace, Megabytes, CommandRun.Json,
        };
        Array.ForEach(SeatCommand.Options, root.Options.Add);
        ((Command)root).Does(RunAsync);
        var parsed = root.Parse(args);
        return parsed.Errors.Count > 0
            ? Terminal.Of(args.Contains(CommandRun.Json.Name)).Fail(CommandException.Usage(
                string.Join(" ", parsed.Errors.Select(error => error.Message))))
            : await parsed.InvokeAsync(new Invocation(Terminal.Of)
            {
                ProcessTerminationTimeout = null,
                EnableDefaultExceptionHandler = false,
            });
    }

    private static async Task<int> RunAsync(
        ParseResult result, Terminal terminal, CancellationToken stop)
    {
        var isControl = result.GetValue(Control);
        if (result.GetValue(Replace) is > 0 and var rounds)
        {
            var replacements = new ReplacementRun(
                rounds, result.GetValue(Megabytes), result.GetValue(Rate), terminal.Note)
            {
                IsControl = isControl,
            };
            var found = await replacements.RunAsync(stop);
            terminal.Print(JsonSerializer.Serialize(found, CrashJson.Shared.ReplacementReport));
            var hasPassed = isControl ? found.ReadyTooEarly > 0 : found.IsFaultless;
            return hasPassed ? ExitCode.Done : ExitCode.Failed;
        }

        foreach (var (name, value) in ShortLives)
        {
            Environment.SetEnvironmentVariable(name, value);
        }

        if (result.GetValue(MqttFaults) is > 0 and var faults)
        {
            var trial = new MqttRun(
                faults, result.GetValue(Rate), result.GetValue(Seed), terminal.Note)
            {
                IsControl = isControl,
                HasAccidents = result.GetValue(Accidents),
            };
            var found = await trial.RunAsync(stop);
            terminal.Print(JsonSerializer.Serialize(found, CrashJson.Shared.MqttReport));
            var hasPassed = isControl ? found.Missing > 0 : found.IsFaultless;
            return hasPassed ? ExitCode.Done : ExitCode.Failed;
        }

        if (result.GetValue(SeatCommand.Seats) > 0)
        {
            return await SeatCommand.RunAsync(result, result.GetValue(Seed), terminal, stop);
        }

        if (result.GetValue(PowerCuts) is > 0 and var cuts)
        {
            var seed = result.GetValue(Seed);
            return result.GetValue(EarlyPush)
                ? await RunEarlyPushesAsync(new(cuts, seed), terminal, stop)
                : await RunPowerCutsAsync(new(cuts, isControl, seed), terminal, stop);
        }

        if (result.GetValue(Entities) is > 0 and var kills)
        {
            var found = await new EntityRun(kills, result.GetValue(Seed)).RunAsync(stop);
            terminal.Print(JsonSerializer.Serialize(found, CrashJson.Shared.EntityRunReport));
            return found.IsFaultless ? ExitCode.Done : ExitCode.Failed;
        }

        if (result.GetValue(Groups) is > 0 and var workerKills)
        {
            var found = await new GroupRun(workerKills, result.GetValue(Seed)).RunAsync(stop);
            terminal.Print(JsonSerializer.Serialize(found, CrashJson.Shared.GroupRunReport));
            return found.IsFaultless ? ExitCode.Done : ExitCode.Failed;
        }

        var keep = result.GetValue(Keep)?.FullName;
        if (Directory.Exists(keep) && Directory.EnumerateFileSystemEntries(keep).Any())
        {
            throw CommandException.Usage(
                $"--keep: {keep} is not empty; what an earlier run left would be a phantom.");
        }

        if (keep is not null)
        {
            Directory.CreateDirectory(keep);
        }

        var destroys = result.GetResult(Destroys) is { } asked
            ? asked.Tokens.Count > 0 ? result.GetValue(Destroys) : DestroysDefault
            : 0;
        var isKillsGiven = result.GetResult(Kills) is { Implicit: false };
        if (result.GetValue(TopicActors) is > 0 and var actors)
        {
            return await RunActorsAsync(
                new(
                    keep ?? Directory.CreateTempSubdirectory("gossip-crash-").FullName,
                    Math.Max(1, actors / ActorsPerTopic),
                    Math.Min(actors, ActorsPerTopic),
                    isKillsGiven ? result.GetValue(Kills) : ActorKills,
                    result.GetValue(Seed)),
                isKept: keep is not null, terminal, stop);
        }

        var settings = new CrashSettings
        {
            Kills = isKillsGiven ? result.GetValue(Kills)
                : destroys > 0 ? 0
                : isControl ? ControlKills
                : result.GetValue(Kills),
            Destroys = destroys >= 0 ? destroys
                : throw CommandException.Usage($"--destroy: 0 or more, not {destroys}."),
            Acks = destroys > 0 && !isControl ? 1 : 0,
            Push = !result.GetValue(NoPush) && !(isControl && destroys > 0),
            Nodes = result.GetValue(Nodes),
            Rate = result.GetValue(Rate),
            Seed = result.GetValue(Seed),
            Directory = keep ?? Directory.CreateTempSubdirectory("gossip-crash-").FullName,
        };
        if (settings.KillsInAll == 0)
        {
            throw CommandException.Usage("Nothing to kill: --kills N or --destroy N, above 0.");
        }

        try
        {
            using var run = new CrashRun(settings, terminal, TimeProvider.System);
            try
            {
                var report = await run.RunAsync(
                    isControl && destroys == 0 ? ControlPayloads : 0, stop);
                terminal.Print(JsonSerializer.Serialize(report, CrashJson.Shared.CrashReport));
                return isControl ? JudgeControl(report, terminal) : Judge(report, terminal);
            }
            catch (CommandException e)
            {
                // A node that does not answer is a failure here, not an address to mend.
                throw CommandException.Failed(e.Code, e.Message);
            }
            finally
            {
                Explain(run, terminal);
            }
        }
        finally
        {
            if (keep is null)
            {
                Directory.Delete(settings.Directory, recursive: true);
            }
        }
    }

    private static async Task<int> RunActorsAsync(
        ActorRun run, bool isKept, Terminal terminal, CancellationToken stop)
    {
        var report = await run.RunAsync(stop);
        if (!isKept && report.Wrong == 0)
        {
            Directory.Delete(run.Directory, recursive: true);
        }

        terminal.Print(JsonSerializer.Serialize(report, CrashJson.Shared.ActorReport));
        terminal.Note(report.Wrong == 0
            ? $"passed: {report.Actors} topic actors, {report.Kills} kills, {report.Payloads} "
                + "payloads"
            : $"FAILED: {report.Wrong} topic actors counted otherwise; see {run.Directory}");
        return report.Wrong > 0 ? ExitCode.Failed : report.Payloads > 0 ? ExitCode.Done : Void;
    }

    private static async Task<int> RunPowerCutsAsync(
        PowerCutRun run, Terminal terminal, CancellationToken stop)
    {
        var report = await run.RunAsync(stop);
        terminal.Print(JsonSerializer.Serialize(report, CrashJson.Shared.PowerCutReport));
        var isAsDue = run.IsControl ? report.Lost > 0 : report is { Lost: 0, Damaged: 0 };
        terminal.Note($"{(isAsDue ? "passed" : "FAILED")}: {report.Lost} of {report.Acknowledged} "
            + $"lost{(run.IsControl ? ", where the control must lose" : "")}");
        return isAsDue ? ExitCode.Done : ExitCode.Failed;
    }

    private static async Task<int> RunEarlyPushesAsync(
        EarlyPushRun run, Terminal terminal, CancellationToken stop)
    {
        var report = await run.RunAsync(stop);
        terminal.Print(JsonSerializer.Serialize(report, CrashJson.Shared.EarlyPushReport));
        return !report.IsFaultless ? ExitCode.Failed : report.PeerAhead > 0 ? ExitCode.Done : Void;
    }

    private static int Judge(CrashReport report, Terminal terminal)
    {
        terminal.Note(!report.IsFaultless ? "FAILED"
            : report.Void ? $"void: {report.Acknowledged} acknowledgements, or "
                + $"{report.KillsMidPublish} kills in the midst of a publish, are too few"
            : $"passed: {report.Kills} kills, {report.Destroys} destroyed disks, "
                + $"{report.Acknowledged} acknowledged, none lost");
        return !report.IsFaultless ? ExitCode.Failed
            : report.Void ? Void
            : ExitCode.Done;
    }

    private static int JudgeControl(CrashReport report, Terminal terminal)
    {
        var isSeen = report.Destroys > 0
            ? report.Lost > 0
            : report is { Lost: ControlPayloads, Forgotten: ControlPayloads };
        terminal.Note(isSeen
            ? $"the control failed, as it should: {report.Lost} lost"
            : $"the control was NOT noticed: {report.Lost} lost");
        return isSeen ? ExitCode.Done : ExitCode.Failed;
    }

    private static void Explain(CrashRun run, Terminal terminal)
    {
        foreach (var line in run.Oddities)
        {
            terminal.Note(line);
        }
    }

    public static Option<int> Number(
        string name, int fallback, int min, int max, string description)
    {
        var option = new Option<int>(name)
        {
            HelpName = "N",
            DefaultValueFactory = _ => fallback,
            Description = $"{description}, {min} to {max}. Default: {fallback}.",
        };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is var value && (value < min || value > max))
            {
                result.AddError($"{name}: {min} to {max}, not {value}.");
            }
        });
        return option;
    }
}
