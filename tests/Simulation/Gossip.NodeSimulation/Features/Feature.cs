using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>
/// The load for one feature of Gossip, and the checks of what the manual promises for it. Each
/// run has new objects, and finds all subclasses by itself. A feature uses only public members.
/// </summary>
internal abstract class Feature
{
    private static readonly Type[] Types =
    [
        .. typeof(Feature).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Feature)) && !type.IsAbstract)
            .OrderBy(type => type.Name, StringComparer.Ordinal),
    ];

    /// <summary>The prefix of its steps and of its checks.</summary>
    public abstract string Name { get; }

    /// <summary>Whether it takes part in all stories with sites, and in no others.</summary>
    public virtual bool IsForSites => false;

    /// <summary>Whether the product offers it to instances that share a database.</summary>
    public virtual bool WorksInSeats => true;

    /// <summary>The five plots that matter most for it.</summary>
    public virtual IReadOnlyList<PlotKind> Plots =>
        [PlotKind.Absences, PlotKind.Outage, PlotKind.Failures, PlotKind.WrongClock, PlotKind.Fork];

    /// <summary>The moments that it reports to <see cref="Triggers"/>.</summary>
    public virtual IReadOnlyList<Moment> Moments => [];

    /// <summary>It is not available while the steps are planned.</summary>
    public World World { get; private set; } = null!;

    /// <summary>What <see cref="PlanSettings"/> has chosen for this story.</summary>
    public Command Settings { get; private set; } = null!;

    public IEnumerable<Machine> Machines => World.Machines.Where(RunsOn);

    public static IEnumerable<Feature> CreateAll() =>
        Types.Select(type => (Feature)Activator.CreateInstance(type)!);

    public static Feature Create(World world, Command settings)
    {
        var feature = CreateAll().Single(feature => feature.Name == settings.Name);
        (feature.World, feature.Settings) = (world, settings);
        return feature;
    }

    /// <summary>Returns arguments such as "keep=30". The feature must work without each.</summary>
    public virtual string PlanSettings(Dice dice) => "";

    /// <summary>Adds random steps. Any subset of them must be a valid story too.</summary>
    public abstract void Plan(Planner plan);

    public virtual bool RunsOn(Machine machine) =>
        !machine.IsNeighbor && (!machine.IsSite || IsForSites);

    /// <summary>Runs once before the first node starts, outside of all processes.</summary>
    public virtual void Prepare()
    {
    }

    public virtual GossipOptions Configure(Machine machine, GossipOptions options) => options;

    public virtual void AddServices(Instance instance, IServiceCollection services)
    {
    }

    /// <summary>Under Akka.Hosting, this runs after the services have been built.</summary>
    public virtual void AddToNode(Instance instance, GossipBuilder gossip)
    {
    }

    /// <summary>Starts readers and workers, in the process of the instance.</summary>
    public virtual void OnStarted(Instance instance)
    {
    }

    /// <summary>Begins a step, outside of all processes. It does not wait for the result.</summary>
    public abstract void Execute(Command step);

    /// <summary>Runs once after the faults have ended, outside of all processes.</summary>
    public virtual void OnHealed()
    {
    }

    /// <summary>Reads the state of a node for <see cref="FindUnmet"/>, in its process.</summary>
    public virtual Task AuditAsync(Instance instance) => Task.CompletedTask;

    /// <summary>Lists what must happen eventually and has not. It is called repeatedly.</summary>
    public abstract IEnumerable<Finding> FindUnmet();

    /// <summary>Runs once before the final shutdown, outside of all processes.</summary>
    public virtual void OnFinished()
    {
    }

    /// <summary>Follows the remedy of a lasting problem; null if it is not this feature's.
    /// </summary>
    public virtual Task? StartRemedy(Instance instance, NodeProblem problem) => null;

    /// <summary>Whether the load causes this warning on purpose, as a failing handler does.
    /// </summary>
    public virtual bool ExpectsWarning(string name, string text) => false;

    /// <summary>Whether the load causes this problem on purpose.</summary>
    public virtual bool ExpectsProblem(Instance instance, NodeProblem problem) => false;

    public Finding Describe(string check, string text) => new($"{Name}.{check}", text);

    /// <summary>Reports something that must never happen. The run continues.</summary>
    public void Fail(string check, string text) => World.Ledger.Add(Describe(check, text));

    /// <summary>Starts work on the node that the argument "at" names, unless it is down.</summary>
    protected void StartAt(Command step, Func<Instance, Task> work)
    {
        if (World.Balance(step.Text("at")).Serving is { } instance)
        {
            instance.Start(() => work(instance));
        }
    }
}
