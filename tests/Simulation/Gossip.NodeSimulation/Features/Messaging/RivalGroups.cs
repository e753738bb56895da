using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.NodeSimulation;

/// <summary>
/// From the step "contest" on, one member is a second application, and uses the same group name as
/// the others. Each application must get every message once the operator has followed the remedy.
/// All members also run a ledger, which the step "rename" gives another name on one of them.
/// </summary>
/// <remarks>
/// The workers get the record that a registration would give them, so that they can be replaced
/// without a restart, which the other checks would have to excuse.
/// </remarks>
internal sealed class RivalGroups(TopicFeature topic)
{
    private const string Shared = "orders";
    private const string Ledger = "ledger";
    private const string NewLedger = "accounts";

    /// <summary>After other faults, a node can lack the record or the progress of a group.
    /// </summary>
    private const FaultKinds KeepingState = FaultKinds.Partition | FaultKinds.Delay
        | FaultKinds.Stop | FaultKinds.Kill | FaultKinds.Pause | FaultKinds.Suspend
        | FaultKinds.Clock | FaultKinds.ScaleUp;

    private static readonly Situation Foreign = new("groups: another application's worker waited");
    private static readonly Situation Renamed = new("groups: a renamed group waited");

    private readonly HashSet<(string Application, SentMessage Message)> _handled = [];
    private readonly HashSet<Instance> _withLedger = [];
    private readonly HashSet<Machine> _renamed = [];

    /// <summary>The applications that have given up the shared name.</summary>
    private readonly HashSet<string> _yielded = [];
    private Machine? _rival;

    private World World => topic.World;

    public static void Plan(Planner plan)
    {
        if (plan.Dice.Chance(0.25))
        {
            var at = plan.PickMoment();
            plan.Add(at, $"contest at={plan.PickMember()}");
            plan.Add(at + plan.Dice.Seconds(10, 30), $"rename at={plan.PickMember()}");
        }
    }

    public static bool IsExpected(NodeProblem problem) =>
        problem.Code is NodeProblemCodes.GroupOtherApplication or NodeProblemCodes.GroupRenamed;

    public static bool IsExpected(string warning) =>
        new[] { Shared, NewLedger }.Any(name => warning.Contains(
            $"Consumer group '{name}' of '", StringComparison.Ordinal));

    public void Contest(Command step)
    {
        if (_rival is null)
        {
            _rival = World.GetMachine(step.Text("at"));
            topic.Machines.Select(machine => machine.Serving).OfType<Instance>().ToList()
                .ForEach(Start);
        }
    }

    /// <summary>A node that has never met the old group could not recognize its new name.</summary>
    public void Rename(Command step)
    {
        if (World.GetMachine(step.Text("at")).Serving is { } instance
            && _withLedger.Contains(instance))
        {
            _renamed.Add(instance.Machine);
        }
    }

    public void Start(Instance instance)
    {
        if (_rival is null)
        {
            return;
        }

        var application = ApplicationOf(instance.Machine);
        Run(
            instance, new(application, 1),
            () => _yielded.Contains(application) ? $"{application}-{Shared}" : Shared,
            (_, message) => _handled.Add((application, message)));
        Run(
            instance, new("shop", 2),
            () => _renamed.Contains(instance.Machine) ? NewLedger : Ledger,
            (group, message) =>
            {
                _withLedger.Add(instance);
                if (group == NewLedger && !World.Accidents.Include(~KeepingState))
                {
                    topic.Fail("renamed-group-ran", $"{instance} handles {message} again.");
                }
            });
    }

    public Task? StartRemedy(Instance instance, NodeProblem problem)
    {
        World.Ledger.Count(Foreign, problem.Code == NodeProblemCodes.GroupOtherApplication);
        World.Ledger.Count(Renamed, problem.Code == NodeProblemCodes.GroupRenamed);
        return !IsExpected(problem) ? null : Task.FromResult(problem.Subject switch
        {
            Shared => _yielded.Add(ApplicationOf(instance.Machine)),
            Ledger => _renamed.Add(instance.Machine),
            _ => _renamed.Remove(instance.Machine),
        });
    }

    public IEnumerable<Finding> FindUnmet() =>
        from application in topic.Machines.Select(ApplicationOf).Distinct()
        where _rival is not null && !World.Accidents.Include(~KeepingState)
        from message in topic.Owed
        where !_handled.Contains((application, message))
        select topic.Describe("group-shared", $"'{application}' has not handled {message}.");

    private string ApplicationOf(Machine machine) => machine.Original == _rival ? "rival" : "shop";

    /// <summary>Runs a worker, and replaces it whenever its group gets another name.</summary>
    private void Run(
        Instance instance, GroupOwner owner, Func<string> name, Action<string, SentMessage> handle)
    {
        instance.KeepRunning("registered worker", async () =>
        {
            while (instance.IsServing)
            {
                var group = name();
                var worker = await instance.Node.Groups.JoinAsync<string>(
                    topic.Topic, group, (delivery, _) => HandleAsync(group, delivery),
                    new() { Owner = owner }, instance.Stopping);
                while (name() == group)
                {
                    await instance.DelayAsync(1.Seconds());
                }

                await worker.DisposeAsync();
            }
        });

        Task HandleAsync(string group, Message<string> delivery)
        {
            handle(group, topic.Identify(delivery));
            return Task.CompletedTask;
        }
    }
}
