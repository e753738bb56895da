using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame;

/// <summary>
/// The parts on which every feature of a node is built: the store, the topics, the way to the state
/// machines, and the lists of steps, jobs and problems. Use it only to build a feature, and give
/// each of its classes what that class needs.
/// </summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class NodeFrame
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _stopping = new();

    public NodeFrame(NodeLifecycle lifecycle, FrameInputs inputs)
    {
        (Lifecycle, System) = (lifecycle, inputs.System);
        (Dialer, Files) = (inputs.Dialer, inputs.Files);
        var node = Node =
            new(inputs.Self, inputs.Options, inputs.Clock, inputs.Logger, _stopping.Token);
        DeferredJoins = new(node.Time);
        Storage = new(new RoutedStore(
            inputs.Store, DeferredJoins,
            () => SqlPositionGaps.HighAfter(0, node.Time.GetUtcNow()), node.Clock.MeasureAge));
        Problems = new(node, IsStopping, Topics.MakeReadable);
        Jobs = new(node, Problems, IsStopping) { Decorate = inputs.DecorateJob };
        Outputs = new(node, Roles.Of<ISiblings>());
        Connections = new(node, Facts) { Ages = new(node, Storage.Features.EntryAges) };
        Effects = new(node, Storage.Store, Outputs, Topics, Connections, Roles.Of<IPeerRelations>())
        {
            Features = Roles.Of<IEffectRecipient>(),
        };
        Calls = new(Router, Outputs.Calls, Storage);
        Machines = new(Router);
        Rollbacks = new(node, Storage.Store);
        HubTopics = new(node, Topics, Facts);

        Problems.AddSource(Outputs.ReaderWatch.FindProblems);
        Problems.AddSource(node.StoreWaits.FindProblems);
        Problems.AddSource(() => Outputs.Disk?.FindProblems() ?? []);
        foreach (var reserve in DescriptorReserve.All)
        {
            Problems.AddSource(new DescriptorShortage(reserve, node.Time).FindProblems);
        }

        StartJobAt(StartStage.State, Outputs.ReaderWatch.Job);
        StartJobAt(StartStage.Services, new(
            "deferred-joins", "The node cannot store the topics that it has joined",
            DeferredJoins.FinishAllAsync)
        {
            NextChange = () => DeferredJoins.NextAddition,
        });
        StartJobAt(StartStage.CatchUp, Job.Every(
            NodeProblems.ReadInterval, "problem-log", "The node cannot log its problems",
            () => node.Outage.Review(
                Problems.Read().FirstOrDefault(problem => problem.IsOutage)?.Message
                    ?? Machines.FindOutage())));
        lifecycle.OnStop(StopStage.Intake, lifecycle.EndIntake);
        lifecycle.OnStop(StopStage.Goodbye, _ => _stopping.CancelAsync());
        lifecycle.OnStop(StopStage.Actors, Outputs.Dismiss);

        bool IsStopping() => lifecycle.IsPastFlush || inputs.RefusesPublishes();
    }

    public NodeLifecycle Lifecycle { get; }

    public ActorSystem System { get; }

    public PeerConnections Dialer { get; }

    public FileWatch Files { get; }

    public NodeContext Node { get; }

    public DeferredJoins DeferredJoins { get; }

    public StoreAccess Storage { get; }

    public NodeProblems Problems { get; }

    public NodeJobs Jobs { get; }

    public NodeOutputs Outputs { get; }

    public ConnectionTable Connections { get; }

    public EffectRunner Effects { get; }

    public MachineCalls Calls { get; }

    public SupervisedMachines Machines { get; }

    public RollbackWatch Rollbacks { get; }

    public HubTopics HubTopics { get; }

    public FeatureRoles Roles { get; } = new();

    public CarriedTopics Topics { get; } = new();

    public ReplayedLabels Replayed { get; } = new();

    public NodeFacts Facts => Outputs.Facts;

    public DeliveryWatermarks Watermarks => Outputs.Watermarks;

    public SignalRouter Router => Effects.Router;

    /// <summary>Lets a job run from a stage of the start until the node stops.</summary>
    public void StartJobAt(StartStage stage, Job job) =>
        Lifecycle.OnStart(stage, () => Jobs.Start(job));

    /// <summary>Records a library's limits, and tells the topic if it is joined.</summary>
    public void DeclareLimits(TopicName name, TopicLimits limits)
    {
        Facts.DeclaredLimits[name] = limits;
        if (Topics.Find(name) is { } joined)
        {
            Router.Tell(new Signal.LimitsDeclared(joined.Id, limits));
        }
    }
}

/// <summary>What exists before the frame of a node is built.</summary>
internal sealed record FrameInputs(
    ActorSystem System, LocalNode Self, GossipOptions Options, NodeClock Clock, ILogger Logger,
    IEntryStore Store, FileWatch Files, PeerConnections Dialer, Func<Job, Job> DecorateJob,
    Func<bool> RefusesPublishes);
