using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// A hub with sites. With the setting "values", each site has latest values. The last site is added
/// only after the seconds in "late", so that a backup of the hub can lack it. With "keep",
/// sites delete what they have sent. With "hub-keep", the hub has a general limit on age.
/// </summary>
internal sealed class FleetFeature : Feature
{
    public const string PublicTopic = "head-office";

    private const string ValueSet = "readings";

    private readonly UnsentCheck _unsent;

    public FleetFeature()
    {
        Keys = new(this);
        Operator = new(this);
        Publisher = new(this);
        Readers = new(this);
        Values = new(this);
        _unsent = new(this);
    }

    public override string Name => "fleet";

    public override bool IsForSites => true;

    public FleetKeys Keys { get; }

    public FleetOperator Operator { get; }

    public FleetPublisher Publisher { get; }

    public FleetReaders Readers { get; }

    public HubValues Values { get; }

    /// <summary>A site does not ask again whether the hub still has a message.</summary>
    public bool SitesDelete => Settings.Has("keep") && !World.Story.LosesDisks();

    public bool HubDeletes => Settings.Has("hub-keep");

    public bool HasOwnerLostDisk => World.Accidents.Include(FaultKinds.DiskLoss, Owner);

    public Machine Owner => World.GetMachine(World.Story.Members[0]);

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
        $"{dice.Pick("", "values", "values")} {dice.Pick("", "", $"late={dice.Next(5, 50)}")} "
        + dice.Pick("", "keep=10");

    public override void Plan(Planner plan)
    {
        foreach (var at in plan.PickMoments(15, 30))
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

        foreach (var at in plan.PickMoments(1, 3))
        {
            plan.Add(at, $"read at={plan.PickFrom(plan.Nodes)}");
        }

        // The faults of a plot are about members.
        if (plan.Plot is not null)
        {
            PlanAbsence(plan, "cut", plan.Dice.Seconds(5, 12), length: 30);
            var removal = $"remove {plan.Dice.Pick("", "offline=6")}";
            PlanAbsence(plan, removal, plan.Dice.Pick(8, plan.Duration), length: 15);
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
            var keep = SitesDelete ? Settings.Duration("keep") : TimeSpan.Zero;
            return options with
            {
                Preset = GossipPreset.Site,
                JoinOffersFrom = Keys.Hub,
                Retention = options.Retention with { Keep = keep },
            };
        }

        options = options with
        {
            Preset = GossipPreset.Hub,
            Retention = HubDeletes
                ? options.Retention with { Keep = Settings.Duration("hub-keep") }
                : options.Retention,
        };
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

        Readers.Start(instance);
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
            instance.KeepRunning("site values", () => Values.WatchAsync(instance));
        }
    }

    public override void Execute(Command step)
    {
        var hub = string.Join(',', World.Story.Members);
        switch (step.Verb)
        {
            case "publish":
                StartAt(step, instance => PublishAsync(instance, step));
                break;
            case "read":
                StartAt(step, ReadAsync);
                break;
            case "cut":
                var partition = new Command("partition", [.. step.Arguments, $"from={hub}"]);
                Fault.Get(partition.Name).Inject(World, partition);
                break;
            case "remove":
                Fault.Get("remove-site").Inject(World, step);
                break;
            default:
                throw step.Unknown();
        }
    }

    public override async Task AuditAsync(Instance instance)
    {
        if (!IsInFleet(instance))
        {
            return;
        }

        _unsent.Check(instance);
        if (!World.Health.FindUnmet().Any())
        {
            await Publisher.ProbeAsync(instance);

            // The probes of the other nodes usually arrive meanwhile, which saves another audit.
            await instance.DelayAsync(1.Seconds());
        }

        await Readers.AuditAsync(instance);
    }

    public override IEnumerable<Finding> FindUnmet() =>
    [
        .. Operator.FindUnmet(), .. Publisher.FindUnmet(), .. Readers.FindUnmet(),
        .. Values.FindUnmet(), .. _unsent.FindUnmet(),
    ];

    public override Task? StartRemedy(Instance instance, NodeProblem problem) =>
        Operator.TryRemedy(instance, problem) ? Task.CompletedTask : null;

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        (problem.Code == NodeProblemCodes.SiteNotAdded && Settings.Has("late"))
        || (problem.Code == NodeProblemCodes.RetentionHeld && HubDeletes);

    /// <summary>Sites connect before they are added, and a new reader misses what was deleted.
    /// </summary>
    public override bool ExpectsWarning(string name, string text) =>
        text.Contains("gossip fleet add", StringComparison.Ordinal)
        || (name == "EntriesMissed" && (Settings.Has("keep") || HubDeletes));

    /// <summary>Takes a site away, and uses each of its topics from both ends meanwhile.</summary>
    private static void PlanAbsence(Planner plan, string verb, double at, int length)
    {
        var (site, hub) = (plan.Dice.Pick(plan.Sites), plan.PickMember());
        plan.Add(at, $"{verb} at={site} for={length}");
        string[] routes =
        [
            $"at={site} to=site", $"at={site} to=values", $"at={hub} to=common",
            $"at={hub} to=site site={site}", $"at={hub} to=values site={site}",
        ];
        foreach (var route in routes)
        {
            plan.Add(at - 1, $"publish {route} n={plan.NextNumber()}");
            plan.Add(at + 4, $"publish {route} n={plan.NextNumber()}");
        }

        foreach (var reader in plan.Members.Append(site))
        {
            plan.Add(at + length - 1, $"read at={reader}");
        }
    }

    private async Task ReadAsync(Instance instance)
    {
        if (IsInFleet(instance))
        {
            _unsent.Check(instance);
            await Calls.TryAsync(() => Readers.ReadAllAsync(instance));
        }
    }

    /// <summary>A hub has at most two keys, so its emptied clone is only a cluster member.
    /// </summary>
    private bool IsInFleet(Instance instance) =>
        instance.Machine.IsSite || Keys.Hub.Contains(instance.Node.Did);

    private Task PublishAsync(Instance instance, Command step) =>
        IsInFleet(instance) && (step.Text("to") != "values" || Settings.Has("values"))
            ? Publisher.PublishAsync(instance, step)
            : Task.CompletedTask;
}
