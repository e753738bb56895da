namespace Gossip.NodeSimulation;

/// <summary>
/// Runs the second service, and performs its deployments and faults one after another. They are no
/// accidents of the story, so they excuse nothing in the checks of other features.
/// </summary>
internal sealed class BillingService
{
    private const int Port = 7800;

    /// <summary>A step that cannot begin in this time is dropped.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(2);

    private static readonly Situation Rolled = new("services: the other service was deployed");
    private static readonly Situation AtZero = new("services: the other service scaled to zero");

    private readonly ServicesFeature _feature;
    private readonly Dice _dice;
    private readonly List<Accident> _operations = [];
    private int _lastMachine;

    public BillingService(ServicesFeature feature)
    {
        _feature = feature;
        _dice = new(World.Story.Seed, "billing");
        Database = new(World, "billing-", [.. "The secret that billing stores.."u8]);
        Address = feature.AddBalancer("billing", Port, World.Neighbors, AddressOf);
        for (var count = Math.Max(1, feature.Settings.Number("instances")); count > 0; count--)
        {
            AddMachine();
        }
    }

    public SimulatedDatabase Database { get; }

    /// <summary>The address that leads to any of its instances.</summary>
    public string Address { get; }

    private World World => _feature.World;

    public static string AddressOf(Machine machine) => $"{machine.Host}:{Port}";

    public static bool Owns(string address) =>
        address.EndsWith($":{Port}", StringComparison.Ordinal);

    public static string PlanStep(Planner plan)
    {
        var length = $"for={plan.Dice.Seconds(0, plan.Dice.Pick(10, 50)):0.###}";
        return plan.Dice.Pick(
            "roll", $"kill {length}", $"kill power {length}", $"freeze {length}",
            $"scale-to-zero {length}", $"scale-to-zero {length}", $"cut {length}");
    }

    /// <summary>Whether a deployment or a fault was under way at or after a time.</summary>
    public bool WasDisturbed(TimeSpan since) => _operations.Exists(one => !(one.Until < since));

    public Instance? Pick() =>
        World.Neighbors.Select(machine => machine.Serving).OfType<Instance>().ToList()
            is [_, ..] serving
            ? _dice.Pick<Instance>(serving)
            : null;

    /// <summary>
    /// The shop waits for an address that has never answered as for a member with a disk. A step
    /// therefore waits until the shop knows billing.
    /// </summary>
    public void Execute(Command step)
    {
        var waiting = World.Accidents.BeginHarmless(FaultKinds.None, []);
        var limit = World.Now + WaitMax;
        When(() => CanBegin() || World.Now > limit, () =>
        {
            waiting.End();
            if (CanBegin())
            {
                World.Trace.Add("story", $"begins {step}");
                _operations.Add(World.Accidents.BeginHarmless(FaultKinds.None, []));
                Perform(step, _operations[^1].End);
            }
        });

        bool CanBegin() => _feature.KnowsBilling && _operations.TrueForAll(o => o.Until is not null)
            && World.Neighbors.TrueForAll(machine => machine.Serving is not null);
    }

    private void Perform(Command step, Action end)
    {
        var (all, length) = (World.Neighbors.ToList(), step.Duration("for"));
        var one = _dice.Pick<Machine>(all);
        switch (step.Verb)
        {
            case "roll":
                World.Ledger.Count(Rolled);
                Roll(all, end);
                break;
            case "kill":
                Replace(one, step.Has("power") ? Ending.PowerLoss : Ending.Kill);
                break;
            case "scale-to-zero":
                World.Ledger.Count(AtZero);
                all.ForEach(machine => Replace(machine, Ending.Stop));
                break;
            case "freeze":
                var process = one.Instance!.Process;
                process.Pause();
                World.Loop.Schedule(length, process.Resume + end);
                break;
            case "cut":
                World.Loop.Schedule(length, CutFromShop() + end);
                break;
            default:
                throw step.Unknown();
        }

        void Replace(Machine machine, Ending ending) =>
            Retire(machine, ending, () => World.Loop.Schedule(length, () => Launch(EndIfComplete)));

        void EndIfComplete()
        {
            if (World.Neighbors.Count == all.Count)
            {
                end();
            }
        }
    }

    /// <summary>Each new instance has a new address, and is ready before an old one stops.
    /// </summary>
    private void Roll(List<Machine> old, Action end)
    {
        if (old is [var first, .. var rest])
        {
            Launch(() => Retire(first, Ending.Stop, () => Roll(rest, end)));
        }
        else
        {
            end();
        }
    }

    /// <summary>Returns what heals the routes.</summary>
    private Action CutFromShop()
    {
        List<Route> routes =
        [
            .. from own in World.Neighbors
               from other in World.Machines
               from route in new[]
               {
                   World.Network.GetRoute(own.Hardware, other.Hardware),
                   World.Network.GetRoute(other.Hardware, own.Hardware),
               }
               select route,
        ];
        routes.ForEach(route => route.Cut());
        return () => routes.ForEach(route => route.Heal());
    }

    private Machine AddMachine()
    {
        World.Neighbors.Add(new(World, $"bill{++_lastMachine}") { OtherDatabase = Database });
        return World.Neighbors[^1];
    }

    private void Launch(Action whenReady)
    {
        var machine = AddMachine();
        machine.StartUnlessHeld();
        When(() => machine.Serving is { } instance && World.Health.IsReady(instance), whenReady);
    }

    private void Retire(Machine machine, Ending ending, Action whenDown) =>
        machine.HoldDown(ending, () =>
        {
            World.Neighbors.Remove(machine);
            whenDown();
        });

    private void When(Func<bool> isMet, Action action)
    {
        if (isMet())
        {
            action();
        }
        else
        {
            World.Loop.Schedule(0.5.Seconds(), () => When(isMet, action));
        }
    }
}
