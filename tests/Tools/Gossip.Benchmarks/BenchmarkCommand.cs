using System.CommandLine;
using Gossip.Benchmarks.Cases;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Pictures;

namespace Gossip.Benchmarks;

/// <summary>Which case, and with what? Exit codes: 0 measured, 1 failed, 2 usage.</summary>
internal static class BenchmarkCommand
{
    private static readonly Dictionary<string, Func<ICase>> Cases = new(StringComparer.Ordinal)
    {
        ["throughput"] = () => new Throughput(),
        ["latency"] = () => new Latency("latency"),
        ["disseminate"] = () => new Latency("disseminate"),
        ["catch-up"] = () => new CatchUp(),
        ["slow-link"] = () => new SlowLink(),
        ["restart"] = () => new Restart(),
        ["seat-cost"] = () => new SeatCost(),
        ["seat-keys"] = () => new SeatKeys(),
        ["seat-link"] = () => new SeatLink(),
        ["seat-start"] = () => new SeatStart(),
        ["first-message"] = () => new FirstMessage(),
        ["deployments"] = () => new Deployments(),
        ["many-logs"] = () => new ManyLogs(),
        ["ageing"] = () => new Ageing(),
        ["growth"] = () => new Growth(),
        ["large-topic"] = () => new LargeTopic(),
        ["memory"] = () => new MemoryTopic(),
        ["first-minute"] = () => new FirstMinute(),
        ["request"] = () => new RequestReply(),
        ["idle"] = () => new Idle(),
        ["idle-topics"] = () => new IdleTopics(),
        ["latest-memory"] = () => new LatestUnderHeapLimit(),
        ["watchdog"] = () => new Watchdog(),
        ["fleet"] = () => new FleetCost(),
        ["fleet-failover"] = () => new FleetFailover(),
        ["micro"] = () => new Micro(),
        ["typed-reading"] = () => new TypedReading(),
        ["batch"] = () => new IdentifiedBatches(),
        ["erase-key"] = () => new KeyErasures(),
        ["reconcile"] = () => new Reconcile(),
        ["verify"] = () => new Verify(),
        ["latest"] = () => new LatestRates(),
        ["latest-size"] = () => new LatestSize(),
        ["entities"] = () => new Entities(),
        ["groups"] = () => new ConsumerGroupRate(),
        ["failing-keys"] = () => new FailingKeys(),
        ["mqtt-connect"] = () => new MqttConnects(),
        ["mqtt"] = () => new MqttRate(),
        ["mqtt-memory"] = () => new MqttMemory(),
        ["signalr"] = () => new SignalRBroadcast(),
        ["mqtt-sessions"] = () => new MqttSessions(),
        ["mqtt-resume"] = () => new MqttResume(),
        ["repair"] = () => new Repair(),
        ["scale"] = () => new Scale(),
        ["faults"] = () => new NetworkFaults(),
        ["transports"] = () => new Transports(),
        ["budgets"] = () => new Budgets(),
        ["compare"] = () => new Compare(),
    };

    private static readonly Argument<string> Case = new("case")
    {
        Description = $"What is measured: {string.Join(", ", Cases.Keys)}.",
    };

    private static readonly Option<int?> Nodes = new("--nodes")
    {
        Description = "Node processes: 5; budgets: 50. scale: up to so many are simulated, 1,000.",
    };

    private static readonly Option<double?> Seconds = new("--seconds")
    {
        Description = "How long the measured part lasts: 10; compare 3, slow-link and fleet 60. "
            + "growth: the idle period, 2. failing-keys: the least time for which keys fail.",
    };

    private static readonly Option<double?> WarmUp = new("--warm-up")
    {
        Description =
            "Seconds of the same work before, for the JIT compiler: 10; latency 30, idle 40; "
            + "compare 20.",
    };

    private static readonly Option<int> Repetitions = new("--repetitions")
    {
        Description = "How many times the measurement is repeated. growth: only after an alarm.",
        DefaultValueFactory = _ => 1,
    };

    private static readonly Option<int> Size = new("--size")
    {
        Description = "Bytes of a payload.",
        DefaultValueFactory = _ => 256,
    };

    private static readonly Option<int> Rate = new("--rate")
    {
        Description = "latency, disseminate: payloads a second.",
        DefaultValueFactory = _ => 200,
    };

    private static readonly Option<int> Kilobits = new("--kbit")
    {
        Description = "slow-link: the rate of the link in each direction, in kbit/s.",
        DefaultValueFactory = _ => 256,
    };

    private static readonly Option<int> RoundTrip = new("--round-trip")
    {
        Description = "slow-link: the round trip of the link, in milliseconds.",
        DefaultValueFactory = _ => 600,
    };

    private static readonly Option<int?> Count = new("--count")
    {
        Description =
            "Payloads: catch-up 100,000; restart 1,000,000; else the time ends it. reconcile, "
            + "verify: entries. ageing: replacements, 300. latest: keys, 100,000. "
            + "Sites: fleet 500, fleet-failover 50. idle-topics: topics, 1,000. "
            + "mqtt-resume: unrelated messages, 30,000. growth: N in every dimension. "
            + "memory: restarts, 300. seat-start: messages, 1,000,000. deployments: 200. "
            + "seat-cost: messages, 1,000. seat-keys: idle topics, 2,000. "
            + "first-message: starts, 20.",
    };

    private static readonly Option<int?> Concurrency = new("--concurrency")
    {
        Description = "Calls open at once at each publisher: throughput 8,192, catch-up 200; "
            + "compare has rows for 1, 32 and 8,192.",
    };

    private static readonly Option<int> Sites = new("--sites")
    {
        Description = "ageing: the sites of the restarting fleet; 0 leaves the fleet out.",
        DefaultValueFactory = _ => 500,
    };

    private static readonly Option<int?> Clients = new("--clients")
    {
        Description = "mqtt: 1,000 subscribers, and a tenth as many publishers. mqtt-sessions: "
            + "10,000 clients. signalr: 1,000 clients.",
    };

    private static readonly Option<bool> Histories = new("--histories")
    {
        Description = "catch-up: compare one writer with three, and few logs with many.",
    };

    private static readonly Option<int> WritesPerKey = new("--writes-per-key")
    {
        Description = "latest, latest-size: how often each key is written before a new node joins.",
        DefaultValueFactory = _ => 100,
    };

    private static readonly Option<double> Grace = new("--grace")
    {
        Description = "latest, latest-size: seconds for which covered entries and deletions stay.",
        DefaultValueFactory = _ => 60,
    };

    private static readonly Option<bool> OneByOne = new("--one-by-one")
    {
        Description = "catch-up: each payload in an entry of its own.",
    };

    private static readonly Option<int> Publishers = new("--publishers")
    {
        Description = "Nodes that publish.",
        DefaultValueFactory = _ => 1,
    };

    private static readonly Option<int> Topics = new("--topics")
    {
        Description = "throughput, latency: the number of topics, which get the payloads in turn.",
        DefaultValueFactory = _ => 1,
    };

    private static readonly Option<bool> Profile = new("--profile")
    {
        Description = "throughput, latency: say where CPU and bytes go, by stage.",
    };

    private static readonly Option<string> Against = new("--against")
    {
        Description = "compare, groups, latest: the other systems, by name.",
    };

    private static readonly Option<double> FlushDelay = new("--flush-delay")
    {
        Description = "compare, latest: milliseconds that are added to every flush of every "
            + "system, as on a cloud disk.",
    };

    private static readonly Option<double> Gigabytes = new("--gigabytes")
    {
        Description = "large-topic: the size of the topic.",
        DefaultValueFactory = _ => 20,
    };

    private static readonly Option<string?> Only = new("--only")
    {
        Description = "growth, large-topic, mqtt: the parts to run, separated by commas. compare: "
            + "the numbers of callers. groups --build: the numbers of keys. Default: all.",
    };

    private static readonly Option<DirectoryInfo[]> Builds = new("--build")
    {
        Description = "groups, mqtt, seat-cost, seat-keys: the folder of another build of gossip. "
            + "mqtt takes several.",
    };

    private static readonly Option<DirectoryInfo?> Data = new("--data")
    {
        Description = "Where the nodes keep their data while it runs. Default: a temporary folder.",
    };

    private static readonly Option<FileInfo?> PictureFile = new("--picture")
    {
        Description = $"{string.Join(", ", Picture.Cases)}: also draws the figures, as an SVG.",
    };

    private static readonly Option<bool> Json = new("--json")
    {
        Description = "One JSON object a line.",
    };

    public static async Task<int> RunAsync(string[] args)
    {
        var root = new RootCommand("Measures nodes in processes of their own.")
        {
            Case, Nodes, Seconds, WarmUp, Repetitions, Size, Rate, Count, Concurrency, OneByOne,
            Publishers, Profile, Against, Data, PictureFile, Json, Kilobits, RoundTrip, Topics,
            Histories, WritesPerKey, Grace, Clients, Sites, Builds, FlushDelay, Gigabytes, Only,
        };
        root.Validators.Add(result =>
        {
            if (result.GetResult(Kilobits)?.Tokens is [{ Value: ['-' or '0', ..] }])
            {
                result.AddError("--kbit takes a rate above 0.");
            }
        });
        Case.AcceptOnlyFromAmong([.. Cases.Keys]);
        PictureFile.Validators.Add(result =>
        {
            if (!Picture.Cases.Contains(result.GetResult(Case)?.Tokens.SingleOrDefault()?.Value)
                || result.GetValueOrDefault<FileInfo?>()?.Directory?.Exists != true)
            {
                result.AddError("--picture takes a file in a folder that exists, and is for "
                    + $"{string.Join(", ", Picture.Cases)}.");
            }
        });
        var parsed = root.Parse(args);
        if (parsed.Errors.Count > 0)
        {
            await Console.Error.WriteLineAsync(
                string.Join(" ", parsed.Errors.Select(e => e.Message)));
            return 2;
        }

        root.SetAction((result, _) => RunAsync(result, args));
        return await parsed.InvokeAsync();
    }

    private static async Task<int> RunAsync(ParseResult result, string[] args)
    {
        if (await OwnNetwork.ReenterAsync(args) is { } code)
        {
            return code;
        }

        try
        {
            var report = new Report(Console.Out, result.GetValue(Json));
            await Cases[result.GetValue(Case)!]().RunAsync(Read(result), report);
            if (result.GetValue(PictureFile) is { } picture)
            {
                await File.WriteAllTextAsync(picture.FullName, Picture.Of(report.Figures));
            }

            return 0;
        }
        catch (BenchmarkException e)
        {
            await Console.Error.WriteLineAsync(e.Message);
            return 1;
        }
    }

    private static Settings Read(ParseResult result) => new()
    {
        Nodes = result.GetValue(Nodes) ?? result.GetValue(Case) switch
        {
            "scale" => Scale.NodesUnlessSaid,
            "budgets" => Budgets.NodesUnlessSaid,
            "latest" or "latest-size" or "signalr" or "deployments" or "failing-keys" => 3,
            "first-minute" => 1,
            _ => 5,
        },
        Seconds = result.GetValue(Seconds) ?? result.GetValue(Case) switch
        {
            "slow-link" => SlowLink.DefaultSeconds,
            "fleet" => FleetCost.DefaultSeconds,
            "compare" => Compare.DefaultSeconds,
            "first-minute" => FirstMinute.DefaultSeconds,
            "growth" => 2,
            _ => 10,
        },
        WarmUp = result.GetValue(WarmUp),
        Repetitions = result.GetValue(Repetitions),
        Size = (result.GetValue(Case), result.GetResult(Size)) is
            ("mqtt-memory", { Implicit: true })
            ? MqttMemory.SizeUnlessSaid
            : result.GetValue(Size),
        Rate = (result.GetValue(Case), result.GetResult(Rate)) switch
        {
            ("budgets", { Implicit: true }) => Budgets.RateUnlessSaid,
            ("mqtt-memory", { Implicit: true }) => MqttMemory.RateUnlessSaid,
            ("signalr", { Implicit: true }) => SignalRBroadcast.DefaultRate,
            _ => result.GetValue(Rate),
        },
        Kilobits = result.GetValue(Kilobits),
        RoundTrip = TimeSpan.FromMilliseconds(result.GetValue(RoundTrip)),
        Count = result.GetValue(Count),
        Concurrency = result.GetValue(Concurrency),
        Clients = result.GetValue(Clients),
        Sites = result.GetValue(Sites),
        ComparesHistories = result.GetValue(Histories),
        WritesPerKey = result.GetValue(WritesPerKey),
        Grace = TimeSpan.FromSeconds(result.GetValue(Grace)),
        IsOneByOne = result.GetValue(OneByOne),
        Publishers = result.GetValue(Publishers),
        Topics = Math.Max(1, result.GetValue(Topics)),
        IsProfiled = result.GetValue(Profile),
        Against = (result.GetValue(Against) ?? Compare.DefaultSystems(result.GetValue(Concurrency)))
            .Split(',', StringSplitOptions.RemoveEmptyEntries),
        FlushDelay = TimeSpan.FromMilliseconds(result.GetValue(FlushDelay)),
        Gigabytes = result.GetValue(Gigabytes),
        Only = (result.GetValue(Only) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries),
        Builds = [.. (result.GetValue(Builds) ?? []).Select(folder => folder.FullName)],
        Directory = result.GetValue(Data)?.FullName ?? Path.GetTempPath(),
    };
}
