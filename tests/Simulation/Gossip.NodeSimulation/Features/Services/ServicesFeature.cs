using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets the members, which are the shop, exchange messages with a billing service that has its own
/// database. It has no effect without seats.
/// </summary>
/// <remarks>
/// With "one-way", only the shop has a bootstrap address. With "silent", the address of a service
/// without instances drops connections instead of refusing them. With "late-secret", a member gets
/// the secret and the address only in its step "configure".
/// </remarks>
internal sealed class ServicesFeature : Feature
{
    public const string FeatureName = "services";

    private static readonly string Secret =
        Convert.ToBase64String("The configured member secret."u8);

    private readonly HashSet<Machine> _configured = [];
    private readonly List<DatabaseCopy> _copies = [];
    private readonly List<ServiceWatch> _watches = [];

    public override string Name => FeatureName;

    /// <summary>It is not available without seats.</summary>
    public BillingService Billing { get; private set; } = null!;

    public ServiceMessages Messages => field ??= new(this);

    /// <summary>The address that leads to any instance of the shop.</summary>
    public string ShopAddress { get; private set; } = "";

    /// <summary>Whether the shop has had time to record that billing's address is a service.
    /// </summary>
    public bool KnowsBilling { get; set; }

    public bool HasLateSecret => Settings.Has("late-secret");

    private bool IsActive => World.Database is not null;

    public override string PlanSettings(Dice dice) => string.Join(
        ' ', $"instances={dice.Pick(1, 2, 2)}", dice.Pick("", "silent"),
        dice.Pick("", "", "one-way"), dice.Pick("", "", "late-secret"));

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        var configuredAt = 0.0;
        foreach (var member in plan.Settings.Has("late-secret") ? plan.Members : [])
        {
            configuredAt += dice.Seconds(5, 20);
            plan.Add(configuredAt, $"configure at={member}");
        }

        foreach (var (at, member) in plan.PickCalls(4, 8))
        {
            plan.Add(at, $"order at={member} {PlanMessage()}");
            plan.Add(at + dice.Seconds(0, 1), $"invoice {PlanMessage()}");
        }

        for (var count = dice.Next(1, 4); count > 0; count--)
        {
            plan.Add(plan.PickMoment(), BillingService.PlanStep(plan));
        }

        var original = dice.Pick(ServiceMessages.Shop, ServiceMessages.Billing);
        plan.Add(plan.PickMoment(), $"copy of={original} for={dice.Pick(20, 45)}");

        string PlanMessage() => $"n={plan.NextNumber()} partition={dice.Pick("x", "y")}";
    }

    public override bool RunsOn(Machine machine) => IsActive && !machine.IsStranger;

    public override void Prepare()
    {
        if (IsActive)
        {
            ShopAddress = AddBalancer("shop", 7700, World.Machines, SeatsFeature.AddressOf);
            Billing = new(this);
        }
    }

    /// <summary>Returns an address that leads to a random one of the running machines.</summary>
    public string AddBalancer(
        string name, int port, List<Machine> machines, Func<Machine, string> addressOf)
    {
        var dice = new Dice(World.Story.Seed, $"{name} balancer");
        var hardware = new Hardware(name, new(World.PathOf(name)))
        {
            HasPower = !Settings.Has("silent"),
        };
        return World.Network.AddBalancer(hardware, port, () =>
        {
            var running = machines.FindAll(
                machine => machine.Instance is { Stopping.IsCancellationRequested: false });
            return running is [] ? null : addressOf(dice.Pick<Machine>(running));
        });
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options)
    {
        if (!machine.IsNeighbor)
        {
            return HasLateSecret && !_configured.Contains(machine.Original)
                ? options
                : options with { MemberSecret = Secret, Bootstrap = [Billing.Address] };
        }

        options = options with
        {
            SharedDatabase = "Host=simulated",
            Listen = BillingService.AddressOf(machine),
            DataDirectory = null,
            MemberSecretFile = null,
        };
        return FindCopy(machine) is { } copy
            ? options with { ApplicationName = copy.Service, Bootstrap = [.. copy.Bootstrap] }
            : options with
            {
                ApplicationName = ServiceMessages.Billing,
                MemberSecret = Secret,
                Bootstrap = World.Story.CanDialAll && !Settings.Has("one-way") ? [ShopAddress] : [],
            };
    }

    public override void OnStarted(Instance instance)
    {
        if (FindCopy(instance.Machine) is { } copy)
        {
            copy.OnStarted(instance);
            return;
        }

        Messages.StartWorker(instance);
        _watches.Add(new(this, instance));
        _watches[^1].Start();
    }

    public override void Execute(Command step)
    {
        switch (IsActive ? step.Verb : null)
        {
            case null:
                break;
            case "order":
                StartAt(step, instance => Messages.PublishAsync(instance, step));
                break;
            case "invoice":
                var sender = Billing.Pick();
                sender?.Start(() => Messages.PublishAsync(sender, step));
                break;
            case "configure":
                AddSecret(World.GetMachine(step.Text("at")));
                break;
            case "copy":
                _copies.Add(new(this, step, $"copy{_copies.Count + 1}"));
                _copies[^1].Start();
                break;
            default:
                Billing.Execute(step);
                break;
        }
    }

    /// <summary>Shrinking can have removed a step of the deployment.</summary>
    public override void OnHealed() => Machines.ToList().ForEach(AddSecret);

    public override IEnumerable<Finding> FindUnmet() =>
        Messages.FindUnmet().Concat(_watches.SelectMany(watch => watch.FindUnmet()));

    /// <summary>A node logs whom it refuses, and who refuses it.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        (HasLateSecret || _copies.Count > 0)
        && text.Contains("uses another database", StringComparison.Ordinal);

    /// <summary>What happens to billing excuses no problem of the shop.</summary>
    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        FindCopy(instance.Machine) is not null
        || (instance.Machine.IsNeighbor && (HasLateSecret || Billing.WasDisturbed(TimeSpan.Zero)));

    private DatabaseCopy? FindCopy(Machine machine) =>
        _copies.Find(copy => copy.Machine == machine);

    private void AddSecret(Machine machine)
    {
        if (HasLateSecret && _configured.Add(machine))
        {
            var restart = Command.Parse($"stop at={machine} for=0");
            Fault.Get(restart.Name).Inject(World, restart);
        }
    }
}
