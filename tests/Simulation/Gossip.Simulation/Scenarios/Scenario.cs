using Gossip.Actors.Storage;

namespace Gossip.Simulation.Scenarios;

/// <summary>One run under one seed: its world, as soon as there is one, and its figures.</summary>
internal sealed class Trial(int nodes, int seed, Mutation mutation)
{
    public int Nodes => nodes;

    public int Seed => seed;

    public Mutation Mutation => mutation;

    public Cluster? Cluster { get; private set; }

    /// <summary>
    /// Over all seeds the average of what is called mean, the highest of what is called max, ms,
    /// p99 or slowest, and the sum of all others.
    /// </summary>
    public SortedDictionary<string, double> Figures { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Why this seed shows nothing: what it is about did not happen. Null when it did.
    /// </summary>
    public string? Void { get; set; }

    public Cluster In(Cluster cluster) => Cluster = cluster;
}

/// <summary>What is simulated, and what must hold at the end?</summary>
internal abstract class Scenario
{
    public static IReadOnlyDictionary<string, Scenario> All { get; } =
        new SortedDictionary<string, Scenario>(StringComparer.Ordinal)
        {
            ["line"] = RoundsAlone.Line,
            ["ring"] = RoundsAlone.Ring,
            ["random"] = RoundsAlone.Random,
            ["disseminate"] = new Disseminate(Disturbances.Crash(0.1)),
            ["two-sources"] = new Disseminate(Disturbances.Crash(0.1)) { Sources = 2 },
            ["crash-30"] = new Disseminate(Disturbances.Crash(0.3)),
            ["crash-50"] = new Disseminate(Disturbances.Crash(0.5)),
            ["crash-80"] = new Disseminate(Disturbances.Crash(0.8)) { Discovers = true },
            ["crash-90"] = new Disseminate(Disturbances.Crash(0.9)) { Discovers = true },
            ["crash-95"] = new Disseminate(Disturbances.Crash(0.95)) { Discovers = true },
            ["loss-5"] = new Disseminate(Disturbances.Lose(0.05)),
            ["loss-5-two-sources"] = new Disseminate(Disturbances.Lose(0.05)) { Sources = 2 },
            ["loss-20"] = new Disseminate(Disturbances.Lose(0.2)),
            ["loss-50"] = new Disseminate(Disturbances.Lose(0.5)),
            ["halves"] = new Halves(TimeSpan.FromMinutes(1)),
            ["stall"] = new Stall(),
            ["slow-link"] = new SlowLink(),
            ["at-once"] = new AtOnce(),
            ["return"] = new Return(isWiped: false),
            ["return-wiped"] = new Return(isWiped: true),
            ["rounds-alone"] = new Epidemic(failing: 0),
            ["rounds-failing"] = new Epidemic(failing: 0.5),
            ["wire-bytes"] = new WireBytes(sources: 1),
            ["wire-bytes-two-sources"] = new WireBytes(sources: 2),
            ["glomers-3d"] = new GossipGlomers(TimeSpan.FromMilliseconds(200)),
            ["glomers-3e"] = new GossipGlomers(TimeSpan.FromSeconds(1)),
            ["covert-flash"] = AttackPlans.CovertFlash(0.33),
            ["covert-flash-10"] = AttackPlans.CovertFlash(0.1),
            ["covert-flash-20"] = AttackPlans.CovertFlash(0.2),
            ["covert-flash-50"] = AttackPlans.CovertFlash(0.5),
            ["sybils"] = AttackPlans.CovertFlash(0.8),
            ["degrade"] = AttackPlans.Degrade(),
            ["censor"] = AttackPlans.Censor(),
            ["cold-boot"] = AttackPlans.ColdBoot(),
            ["eclipse-one"] = AttackPlans.Eclipse(1),
            ["eclipse-authors"] = AttackPlans.Eclipse(8),
            ["fork"] = new Fork(),
            ["stale"] = new Stale(),
            ["fleet"] = new FleetScenario(),
            ["policy"] = new PolicyChanges(),
            ["entities"] = new EntityPartitions(),
            ["agreement"] = new Agreement(),
            ["latest"] = new LatestScenario(),
            ["forgetting"] = new Forgetting(),
            ["memory"] = new MemoryScenario(),
            ["groups"] = new GroupScenario(hasFaults: false),
            ["groups-faults"] = new GroupScenario(hasFaults: true),
            ["groups-health"] = new GroupHealthScenario(),
            ["faults-health"] = new DeliveryHealth(),
            ["two-faced"] = new TwoFaced(),
            ["stale-restore"] = new StaleRestore(),
            ["accidents"] = new AccidentScenario(),
            ["many-logs"] = new ManyLogs(),
            ["faults"] = new FaultMix(Storm.Everything),
            ["early-push"] = new FaultMix(Storm.EarlyPush),
            ["lossy"] = new FaultMix(Storm.Lossy),
            ["links"] = new FaultMix(Storm.Links),
        };

    public Outcome Run(int nodes, int seed, Mutation? mutation = null)
    {
        var trial = new Trial(nodes, seed, mutation ?? Mutation.None);
        return Outcome.Of(trial, FailureOf(() => Play(trial)));
    }

    /// <summary>What went wrong, in words; null when every rule held.</summary>
    public static string? FailureOf(Action play)
    {
        try
        {
            play();
            return null;
        }
        catch (BrokenException e)
        {
            return e.Message;
        }
        catch (Exception e) when (e is InvalidOperationException or StoreException
            or ArgumentException or IOException or KeyNotFoundException or FormatException
            or System.Diagnostics.UnreachableException)
        {
            return e.ToString();
        }
    }

    protected abstract void Play(Trial trial);
}
