using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Runs a consumer group with the default times through faults that last for minutes, and checks
/// what its nodes report. An even seed has one fault, and an odd seed has three that overlap.
/// </summary>
internal sealed class GroupHealthScenario : Scenario
{
    /// <summary>With those that the faults publish, they fit the model's limit of 64.</summary>
    private const int Entries = 60;

    private const int FaultsEndAtSecond = 240;

    /// <summary>The longest retry delay, and the time for which old types are remembered.</summary>
    private const int HealingSeconds = 130;

    /// <summary>Long enough for a stall that is left over to be found.</summary>
    private const int QuietSeconds = 60;

    /// <summary>The time to find that a node is behind, and as much again.</summary>
    private const int TakeoverSecondsMax = 20;

    /// <summary>The first workers wait for each other so long, and a message may fail once.
    /// </summary>
    private const int InnocentSecondsMax = 10;

    protected override void Play(Trial trial)
    {
        var world = new GroupWorld(trial, hasFaults: true, hasDefaultTimes: true);
        var check = new GroupHealthCheck(world);
        var faults = Schedule(world, check, trial.Seed % 2 == 0 ? 1 : 3);
        var failure = FailureOf(() =>
        {
            Run(world, check, FaultsEndAtSecond, () => { });
            Run(world, check, HealingSeconds, world.DeployEverywhere);
            Run(world, check, QuietSeconds, () => RequireHealed(world, check));
            RequireLimitedEffects(world, check, faults);
        });
        Broken.Unless(failure is null, $"{string.Join(", ", faults)}: {failure}");

        Array.ForEach(faults, fault => trial.Figures[$"with_{fault}"] = 1);
        check.Reported.ToList().ForEach(cause => trial.Figures[$"reported_{cause}"] = 1);
        trial.Figures["waited_a_minute"] = check.LongestWait >= 60 ? 1 : 0;
        trial.Figures["silent_beyond_a_minute"] = check.LongestSilence > 60 ? 1 : 0;
        trial.Figures[$"silent_seconds_{faults.Length}_max"] = check.LongestSilence;
    }

    private static GroupFault[] Schedule(GroupWorld world, GroupHealthCheck check, int count)
    {
        var (time, draw) = (world.Time, world.Draw);
        world.Nodes.ForEach(node => node.Join());
        time.In(TimeSpan.FromSeconds(20), () => world.Nodes.ForEach(node => node.BackUp()));
        for (var i = 0; i < Entries; i++)
        {
            time.In(TimeSpan.FromSeconds(2.5 * i), () => draw.Pick(world.Nodes).Replica.Publish());
        }

        var faults = Enum.GetValues<GroupFault>();
        draw.Random.Shuffle(faults);
        foreach (var fault in faults[..count])
        {
            time.In(TimeSpan.FromSeconds(30) + world.Delay(50_000), () =>
            {
                var heal = new GroupFaults(world, check).Inject(fault, draw.Pick(world.Nodes));
                check.RestartMinute();
                var length = TimeSpan.FromSeconds(100) + world.Delay(45_000);
                time.In(length, heal + check.RestartMinute);
            });
        }

        return faults[..count];
    }

    private static void Run(GroupWorld world, GroupHealthCheck check, int seconds, Action each)
    {
        for (var second = 0; second < seconds; second++)
        {
            world.Time.RunUntil(world.Time.Now + TimeSpan.FromSeconds(1), () => false);
            check.Check();
            each();
        }
    }

    private static void RequireHealed(GroupWorld world, GroupHealthCheck check)
    {
        Broken.Unless(world.Ledger.Unfinished() is null, $"{world.Ledger.Unfinished()}");
        Broken.Unless(!check.Reports.Any(), $"{check.Reports.First()} is reported after healing");
        foreach (var view in world.Nodes.Select(node => node.View!))
        {
            Broken.Unless(
                view.Problems == GroupProblems.None
                && view.Workers.All(w => w is { Stuck: 0, Condition: TopicCondition.Current }),
                $"the group shows a problem after healing: {view.Problems}");
        }
    }

    /// <summary>Normal operation raises no alarm, and one unfit node holds up no message.</summary>
    private static void RequireLimitedEffects(
        GroupWorld world, GroupHealthCheck check, GroupFault[] faults)
    {
        Broken.Unless(
            !check.Reported.Contains(nameof(StallCause.NotFetched)),
            "a worker reports that nothing fetches, although its handlers do");
        if (faults is [GroupFault.RollingDeployment or GroupFault.SlowHandlers])
        {
            Broken.Unless(check.Reported.Count == 0, $"{check.Reported.Min} is a false alarm");
        }

        if (faults is [GroupFault.HungHandler or GroupFault.EndlessRetries])
        {
            Broken.Unless(
                check.LongestInnocentWait <= InnocentSecondsMax,
                $"a message waited {check.LongestInnocentWait} s for one with another key");
        }

        if (world is { IsMesh: true, IsPinned: false } && faults is
            [GroupFault.FullDisk or GroupFault.EmptyReplacement or GroupFault.StalledReplication])
        {
            Broken.Unless(
                check.LongestWait <= TakeoverSecondsMax,
                $"a message waited {check.LongestWait} s although a fit worker held it");
        }
    }
}
