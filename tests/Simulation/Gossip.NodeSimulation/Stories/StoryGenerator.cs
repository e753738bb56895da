namespace Gossip.NodeSimulation;

/// <summary>
/// Lets a seed choose the nodes, the faults and the features. Most stories use only a few kinds of
/// each, so that these meet often, and few exceptions of the manual apply at once.
/// </summary>
/// <param name="Features">
/// The features that all stories use. If none of them has load, the seed chooses the load.
/// </param>
/// <param name="Faults">The kinds from which the seed chooses; empty for all.</param>
internal sealed record StoryGenerator(IReadOnlyList<string> Features, IReadOnlyList<string> Faults)
{
    public const string NoFaults = "none";

    /// <summary>
    /// Seeds take turns: five have the plots of a feature, and four have none. In the first turn,
    /// no random faults disturb the plots, so that a short run reaches all of their states.
    /// </summary>
    private const int PlotCycle = 9;

    private static readonly string[] MemberNames = ["A", "B", "C", "D", "E"];
    private static readonly string[] SiteNames = ["S", "T", "U"];

    /// <summary>Most members keep their disks, which needs no feature.</summary>
    private static readonly string[] Deployments =
        ["", "", "", "", "", "", "", "ephemeral", "seats", "seats", "seats"];

    /// <summary>These are so common that they also happen during any other fault.</summary>
    private static readonly string[] Everyday = ["partition", "partition", "stop", "kill"];

    /// <summary>Each of these implies seats.</summary>
    private static readonly string[] WithSeats =
        [ServicesFeature.FeatureName, OneStoreFeature.FeatureName, DiskMembersFeature.FeatureName];

    /// <summary>Its seeds have all that those of <see cref="Unrestricted"/> never have.</summary>
    public static StoryGenerator Optional { get; } = new([DiskMembersFeature.FeatureName], []);

    public static StoryGenerator Unrestricted { get; } = new([], []);

    public bool HasDiskMembers => Features.Contains(DiskMembersFeature.FeatureName);

    public Story Generate(long seed)
    {
        var dice = new Dice(seed, "story");
        var features = ChooseFeatures(new(seed, "features"));
        if (UsesAkkaHosting(seed))
        {
            features.Add(new AkkaHostingFeature());
        }

        if (HasStranger(seed, features))
        {
            features.Add(new StrangerFeature());
        }

        if (HasDiskMembers)
        {
            features.Add(new DiskMembersFeature());
        }

        if (features.Exists(feature => feature is SeatsFeature))
        {
            features.Add(new OneStoreFeature());
        }

        var hasSites = features.Exists(feature => feature.IsForSites);
        var loads = features.FindAll(feature => feature is not DeploymentFeature);
        var kind = ChoosePlotKind(seed, loads, dice);
        var members = hasSites
            ? dice.Pick(1, 2)
            : Math.Max(dice.Pick(2, 2, 3, 3, 3, 4, 5), Plot.CountMembersFor(kind));
        var story = new Story
        {
            Seed = seed,
            Members = MemberNames[..Math.Max(members, HasDiskMembers ? 3 : 0)],
            Sites = hasSites ? SiteNames[..dice.Next(1, 4)] : [],
            Features = [.. features.OfType<DeploymentFeature>().Select(PlanDeployment)],
        };
        var plot = ChoosePlot(kind, story);
        var duration = plot?.LoadEnd ?? dice.Pick(60, 90, 120);
        story = story with { Steps = plot?.Faults ?? [] };
        if (plot is null || (seed > PlotCycle && dice.Chance(0.4)))
        {
            var faults = new Planner(story, duration, new(seed, "faults"), "") { Plot = plot };
            AddFaults(faults, isHarsh: plot is null && dice.Chance(0.4));
            AddAimedFaults(faults, [.. loads.SelectMany(feature => feature.Moments)]);
            story = faults.Result;
        }

        story = HasDiskMembers ? AddDiskFaults(story, duration) : story;
        foreach (var feature in loads)
        {
            var own = new Dice(seed, feature.Name);
            var settings = Command.Parse($"{feature.Name} {feature.PlanSettings(own)}");
            story = story with { Features = [.. story.Features, settings] };
            var plan = new Planner(story, duration, own, $"{feature.Name}.")
            {
                Plot = plot,
                Density = Math.Max(1, 4 - loads.Count),
            };
            feature.Plan(plan);
            story = plan.Result;
        }

        foreach (var feature in features.OfType<DeploymentFeature>())
        {
            var own = new Dice(seed, $"{feature.Name} steps");
            var plan = new Planner(story, duration, own, $"{feature.Name}.") { Plot = plot };
            feature.Plan(plan);
            story = plan.Result;
        }

        return story;

        // The checks of the link expect that all members have seats.
        Command PlanDeployment(Feature feature) => feature is SeatsFeature && HasDiskMembers
            ? new(feature.Name, [])
            : Command.Parse($"{feature.Name} {feature.PlanSettings(new(seed, feature.Name))}");
    }

    /// <summary>Adds the faults that only members with disks can have.</summary>
    private Story AddDiskFaults(Story story, double duration)
    {
        var disks = new Story { Members = [.. story.Members.Where(story.KeepsDisk)] };
        var plan = new Planner(disks, duration, new(story.Seed, "disk faults"), "");
        var allowed = ListAllowed(plan).Where(fault => FaultKinds.DiskLoss.HasFlag(fault.Kind));
        foreach (var fault in plan.Dice.PickSeveral(allowed, plan.Dice.Pick(0, 0, 1, 2)))
        {
            AddFault(plan, fault, plan.PickMoment(), plan.Dice.Seconds(5, 30));
        }

        return story with { Steps = [.. story.Steps.Concat(plan.Faults).OrderBy(step => step.At)] };
    }

    /// <summary>It has dice of its own, so a seed has the same steps under either host.</summary>
    private bool UsesAkkaHosting(long seed) => Features.Count == 0
        ? new Dice(seed, "host").Chance(0.2)
        : Features.Contains(AkkaHostingFeature.FeatureName);

    /// <summary>It has dice of its own too. Without topics, a stranger would show little.</summary>
    private bool HasStranger(long seed, List<Feature> features) => Features.Count == 0
        ? new Dice(seed, "has stranger").Chance(0.25) && features.OfType<TopicFeature>().Any()
        : Features.Contains(StrangerFeature.FeatureName);

    private List<Feature> ChooseFeatures(Dice dice)
    {
        var all = Feature.CreateAll()
            .Where(feature => feature is not (AkkaHostingFeature or StrangerFeature))
            .Where(feature => feature is not (OneStoreFeature or DiskMembersFeature))
            .ToList();
        var needsSeats = Features.Any(WithSeats.Contains);
        var given = all.FindAll(
            feature => Features.Contains(feature.Name) || (needsSeats && feature is SeatsFeature));
        if (given is not ([] or [DeploymentFeature]))
        {
            return given;
        }

        var hasSites = dice.Chance(0.15) && given is [];
        all.RemoveAll(one => one is HoldsFeature or ErasingFeature or PausesFeature);
        var count = dice.Pick(2, 3, 4, 5, 6, all.Count);
        var loads = all.Where(one => one is { IsForSites: false }
            and not (DeploymentFeature or ServicesFeature or HandlersFeature));
        var chosen = dice.PickSeveral(loads, count);
        var deployment = given is [var only] ? only.Name : hasSites ? "" : dice.Pick(Deployments);
        var hasSeats = deployment == SeatsFeature.FeatureName;
        var hasServices = hasSeats && dice.Chance(0.33) && !HasDiskMembers;

        // Handlers crash their nodes, which excuses much in other features, so they are rarer.
        var hasHandlers = dice.Chance(0.15);
        return all.FindAll(feature => feature.IsForSites ? hasSites
            : feature is ServicesFeature ? hasServices
            : feature is HandlersFeature ? hasHandlers
            : feature.Name == deployment
                || (chosen.Contains(feature) && (feature.WorksInSeats || !hasSeats)));
    }

    /// <summary>Returns null for a story whose faults are all random.</summary>
    private static PlotKind? ChoosePlotKind(long seed, List<Feature> loads, Dice dice)
    {
        var plots = loads.Count == 0 ? [] : dice.Pick<Feature>(loads).Plots;
        var turn = (int)((ulong)(seed - 1) % PlotCycle);
        return turn < plots.Count ? plots[turn] : null;
    }

    /// <summary>Returns null if the story cannot have the faults that the plot needs.</summary>
    private Plot? ChoosePlot(PlotKind? kind, Story story)
    {
        if (kind is null || story.Nodes.Count < Plot.CountMembersFor(kind))
        {
            return null;
        }

        var dice = new Dice(story.Seed, "plot");
        var plot = new Plot(kind.Value, story, dice);
        var allowed = ListAllowed(new(story, 0, dice, "")).Select(fault => fault.Name);
        return plot.Faults.All(step => allowed.Contains(step.Command.Name)) ? plot : null;
    }

    /// <summary>Lists each fault as often as seeds should choose it.</summary>
    private List<Fault> ListAllowed(Planner plan) =>
    [
        .. Fault.All
            .Where(fault => Faults.Count == 0 || Faults.Contains(fault.Name))
            .SelectMany(fault => Enumerable.Repeat(fault, fault.WeightIn(plan))),
    ];

    /// <summary>Adds faults of the story's kinds that begin at a moment of one of its features.
    /// </summary>
    private static void AddAimedFaults(Planner plan, IReadOnlyList<Moment> moments)
    {
        var dice = plan.Dice;
        plan.Focus = null;
        var models = plan.Faults.Where(step => !step.Command.Has("on"));
        foreach (var model in dice.PickSeveral(models, dice.Pick(0, 1, 2)))
        {
            var fault = Fault.Get(model.Command.Name);
            var moment = Triggers.NameOf(dice.Pick<Moment>([Moment.Connect, .. moments]));
            var aim = $"on={moment} after={dice.Pick(0, 0, 0.002, 0.01, 0.1)}";
            var length = dice.Seconds(0, dice.Pick(5, 30));
            var at = plan.PickMoment();
            plan.Add(at, $"{fault.Name} {fault.Plan(plan)} {aim} for={length:0.###}");
        }
    }

    /// <summary>In a harsh story, faults outlast the node's timeouts, and overlap more.</summary>
    private void AddFaults(Planner plan, bool isHarsh)
    {
        var dice = plan.Dice;
        var allowed = ListAllowed(plan);
        var variety = plan.Plot is null ? dice.Pick(1, 2, 2, 3, 3, 4, 6) : 1;
        var kinds = dice.PickSeveral(allowed, variety);
        var isCalm = kinds.Length == 0 || (Faults.Count == 0 && dice.Chance(0.08));
        var count = isCalm ? 0 : kinds.Length + dice.Next(plan.Plot is null ? 5 : 2);
        for (var i = 0; i < count; i++)
        {
            var (one, other) = (plan.PickMoment(), plan.PickMoment());
            var length = isHarsh ? dice.Seconds(20, 70)
                : dice.Chance(0.3) ? dice.Seconds(0, 5)
                : Math.Abs(one - other);
            AddFault(plan, kinds[i % kinds.Length], Math.Min(one, other), length);
        }

        var everyday = Everyday.Select(Fault.Get).Where(allowed.Contains).ToList();
        if (everyday.Count > 0 && (isHarsh || dice.Chance(0.5)))
        {
            var chosen = dice.PickSeveral(plan.Faults, isHarsh ? 4 : 3);
            foreach (var other in isHarsh ? [.. chosen, .. chosen] : chosen)
            {
                AddOverlapping(plan, dice.Pick<Fault>(everyday), other);
            }
        }
    }

    /// <summary>Adds a fault on the node of another one, either within it or around it.</summary>
    private static void AddOverlapping(Planner plan, Fault fault, Step other)
    {
        var dice = plan.Dice;
        var (at, length) = (other.At.TotalSeconds, other.Command.Duration("for").TotalSeconds);
        plan.Focus = other.Command.List("at")[0];
        if (fault.Kind == FaultKinds.Partition && dice.Chance(0.7))
        {
            var lead = dice.Seconds(0, Math.Min(at, 15));
            AddFault(plan, fault, at - lead, lead + length + dice.Seconds(0, 10));
        }
        else
        {
            var delay = dice.Seconds(0, length);
            AddFault(plan, fault, at + delay, dice.Seconds(0, dice.Pick(2, length - delay)));
        }
    }

    private static void AddFault(Planner plan, Fault fault, double at, double length) =>
        plan.Add(at, $"{fault.Name} {fault.Plan(plan)} for={length:0.###}");
}
