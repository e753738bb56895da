using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// A hub with sites. With the setting "values", each site has latest values. The last site is added
/// only after the seconds in "late", so that a backup of the hub can lack it.
/// </summary>
internal sealed class FleetFeature : Feature
{
    public const string PublicTopic = "head-office";

    private const string ValueSet = "readings";

    private readonly FleetReaders _readers;

    public FleetFeature()
    {
        Keys = new(this);
        Operator = new(this);
        Publisher = new(this);
        _readers = new(this);
    }

    public override string Name => "fleet";

    public override bool IsForSites => true;

    public FleetKeys Keys { get; }

    public FleetOperator Operator { get; }

    public FleetPublisher Publisher { get; }

    public bool HasOwnerLostDisk => World.Accidents.Include(FaultKinds.DiskLoss, Owner);

    private Machine Owner => World.GetMachine(World.Story.Members[0]);

    /// <summary>Returns null if a full name is not that of a topic of this feature.</summary>
    public static FleetChannel? ChannelOf(string topic) => topic.Split('@')[0].Split('/') switch
    {
        ["site", _] => FleetChannel.Site,
        ["_values", ValueSet, _] => FleetChannel.Values,
        ["fleet"] => FleetChannel.Common,
        [PublicTopic] => FleetChannel.Public,
        _ => null,
    };

    public static Task<ILatestValues<string>> OpenOwnValuesAsync(Instance site) =>
        site.Node.OpenLatestAsync<string>(FleetTopics.OwnValues(ValueSet), null, site.Stopping);

    public static Task<ISiteValues<string>> OpenAllValuesAsync(Instance hub) =>
        hub.Node.Fleet.OpenValuesAsync<string>(ValueSet, null, hub.Stopping);

    public override string PlanSettings(Dice dice) =>
        $"{dice.Pick("", "values")} {dice.Pick("", "", $"late={dice.Next(5, 50)}")}";

    public override void Plan(Planner plan)
    {
        foreach (var at in plan.PickMoments(20, 45))
        {
            var (site, hub) = (plan.PickFrom(plan.Sites), plan.PickMember());
            var own = plan.Settings.Has("values") && plan.Dice.Chance(0.3) ? "values" : "site";
            var route = plan.Dice.Next(100) switch
            {
                < 60 => $"at={site} to={own}",
                < 75 => $"at={hub} to={own} site={site}",
                < 90 => $"at={hub} to=common",
                < 95 => $"at={hub} to=public",
                _ => $"at={site} to=common",
            };
            plan.Add(at, $"publish {route} n={plan.NextNumber()}");
        }
    }

    public override void Prepare()
    {
        Keys.CreateAll();
        foreach (var site in World.Story.Sites)
        {
            var delay = site == World.Story.Sites[^1] ? Settings.Duration("late") : TimeSpan.Zero;
            Operator.Exclude(site);
            World.Loop.Schedule(delay, () => Operator.Admit(site));
        }
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options)
    {
        options = options with { Topics = [.. options.Topics, TopicRef.Parse(PublicTopic)] };
        if (machine.IsSite)
        {
            return options with { Preset = GossipPreset.Site, JoinOffersFrom = Keys.Hub };
        }

        options = options with { Preset = GossipPreset.Hub };
        return Keys.Hub is [var first, var second]
            ? options with { JoinOffersFrom = [first], Fleet = new() { SecondHub = second } }
            : options;
    }

    public override void OnStarted(Instance instance)
    {
        var machine = instance.Machine;
        if (!IsInFleet(instance))
        {
            return;
        }

        _readers.Start(instance);
        if (machine == Owner)
        {
            Operator.WorkAt(instance);
        }

        if (machine.IsSite && Keys.Update(instance))
        {
            Operator.Add(machine.Original.Name);
        }

        if (!machine.IsSite && Settings.Has("values"))
        {
            instance.KeepRunning("site values", () => OpenAllValuesAsync(instance));
        }
    }

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" => instance => PublishAsync(instance, step),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance)
    {
        if (!IsInFleet(instance))
        {
            return;
        }

        if (!World.Health.FindUnmet().Any())
        {
            await Publisher.ProbeAsync(instance);

            // The probes of the other nodes usually arrive meanwhile, which saves another audit.
            await instance.DelayAsync(1.Seconds());
        }

        await _readers.AuditAsync(instance);
    }

    public override IEnumerable<Finding> FindUnmet() =>
        [.. Operator.FindUnmet(), .. Publisher.FindUnmet(), .. _readers.FindUnmet()];

    public override Task? StartRemedy(Instance instance, NodeProblem problem) =>
        Operator.TryRemedy(instance, problem) ? Task.CompletedTask : null;

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        problem.Code == NodeProblemCodes.SiteNotAdded && Settings.Has("late");

    /// <summary>Sites connect before they are added, and get the problems above.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        text.Contains("gossip fleet add", StringComparison.Ordinal);

    /// <summary>A hub has at most two keys, so its emptied clone is only a cluster member.
    /// </summary>
    private bool IsInFleet(Instance instance) =>
        instance.Machine.IsSite || Keys.Hub.Contains(instance.Node.Did);

    private Task PublishAsync(Instance instance, Command step) =>
        IsInFleet(instance) && (step.Text("to") != "values" || Settings.Has("values"))
            ? Publisher.PublishAsync(instance, step)
            : Task.CompletedTask;
}
