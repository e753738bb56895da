using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.NodeSimulation;

/// <summary>
/// Two consumer groups on every member, one with the inbox and one without. A step publishes one
/// input, and its arguments are the script that the middleware and the handler follow for it.
/// </summary>
internal sealed class HandlersFeature : Feature
{
    public const string FeatureName = "handlers";
    public const string OutputTopic = "handlers-output";

    /// <summary>Each of these names both a group and the topic that it reads.</summary>
    public const string WithInbox = "handlers-inbox", WithoutInbox = "handlers-plain";

    private readonly WriteLock _lock = new();
    private readonly OutputChecks _outputs;
    private readonly ChangeChecks _changes;
    private readonly InputChecks _letters;
    private readonly Batches _batches;

    public HandlersFeature() =>
        (_outputs, _changes, _letters, _batches) = (new(this), new(this), new(this), new(this));

    public override string Name => FeatureName;

    /// <summary>The inputs that were sent, by their markers.</summary>
    public Dictionary<string, HandlerInput> Inputs { get; } = [];

    /// <summary>All that any attempt has asked for, in the order of the calls.</summary>
    public List<HandlerEffect> Effects { get; } = [];

    private string[] Topics =>
        [WithInbox, WithoutInbox, OutputTopic, .. _batches.IsUsed ? [Batches.Name] : (string[])[]];

    public override void Plan(Planner plan)
    {
        new HandlerPlan(plan).AddSteps();
        Batches.Plan(plan);
    }

    public override void Prepare() => HandlerDatabase.Create(World);

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Topics = [.. options.Topics, .. Topics.Select(t => TopicRef.Parse(t))] };

    /// <summary>The outbox has the same two warnings as in <see cref="OutboxFeature"/>.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        name is "DeadLetterWritten" or "WriteAheadLogMissing"
        || text.Contains(HandlerAttempt.Failure, StringComparison.Ordinal)
        || text.Contains("nothing has saved", StringComparison.Ordinal)
        || text.Contains("INSERT INTO \"GossipOutboxTopics\"", StringComparison.Ordinal);

    public override void AddServices(Instance instance, IServiceCollection services)
    {
        services.AddSingleton(_batches).AddScoped(_ => new HandlerAttempt(this, instance));
        services.AddDbContext<HandlerDatabase>(
            builder => HandlerDatabase.Configure(builder.AddInterceptors(_lock), World));

        // A clock that is a month ahead may delete records, which the feature "outbox" examines.
        services.AddGossipOutbox<HandlerDatabase>(
            new() { InboxRetention = Timeout.InfiniteTimeSpan });
        services.AddLogging(
            logging => logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning));
    }

    public override void AddToNode(Instance instance, GossipBuilder gossip)
    {
        AddGroup<ScriptedHandler.WithInbox>(gossip, WithInbox);
        AddGroup<ScriptedHandler.WithoutInbox>(gossip, WithoutInbox);
        if (_batches.IsUsed)
        {
            Batches.Register(gossip);
        }
    }

    public override void OnStarted(Instance instance) =>
        instance.KeepRunning("reader of outputs", () => _outputs.FollowAsync(instance));

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "handle" => instance => SendAsync(instance, step),
        Batches.Verb => instance => _batches.SendAsync(instance, step),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance)
    {
        await _outputs.AuditAsync(instance);
        await _letters.AuditAsync(instance);
    }

    public override IEnumerable<Finding> FindUnmet() =>
    [
        .. _letters.FindUnmet(), .. _outputs.FindUnmet(), .. _changes.FindUnmet(),
        .. _batches.FindUnmet(),
    ];

    private static void AddGroup<THandler>(GossipBuilder gossip, string name)
        where THandler : ScriptedHandler
    {
        gossip.UseMiddleware<ScriptedMiddleware.First, THandler>();
        gossip.UseMiddleware<ScriptedMiddleware.Second, THandler>();
        if (name == WithInbox)
        {
            gossip.UseInbox<HandlerDatabase, THandler>();
        }

        gossip.UseMiddleware<ScriptedMiddleware.Third, THandler>();
        gossip.UseMiddleware<ScriptedMiddleware.Fourth, THandler>();
        gossip.WithConsumerGroup<THandler, string>(name, name);
    }

    private async Task SendAsync(Instance instance, Command step)
    {
        var input = new HandlerInput(World, step);
        Inputs.Add(input.Marker, input);
        var error =
            await Calls.TryAsync(() => instance.Node.PublishAsync(input.Group, input.Marker));
        instance.Note($"published {input}: {error.Result()}");
        instance.CheckCause("publish", error);
        input.IsAcknowledged = error is null;
    }
}
