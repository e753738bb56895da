using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.NodeSimulation;

/// <summary>The outbox and the inbox of EF Core, with a relay and a reader on every member.
/// </summary>
internal sealed class OutboxFeature : Feature
{
    private const string Topic = "outbox";
    private const string RowFailed = "outbox-row-failed";

    private readonly Dictionary<Machine, List<OutboxRow>> _stored = [];

    public OutboxFeature() => Rows = new(this);

    public override string Name => "outbox";

    public override IReadOnlyList<Moment> Moments => [Moment.Receipt];

    public OutboxRows Rows { get; }

    public List<Instance> Instances { get; } = [];

    public DbOutboxOptions Options => new()
    {
        Acks = AcksOf(Settings) is { PeerCount: > 0 } acks ? acks : null,
        HandoverTimeout = Settings.Has("handover") ? Settings.Duration("handover") : 60.Seconds(),
    };

    private bool HasJammed => Rows.All.Any(row => row.Step.Has("jam"));

    public Acks AcksOf(Command command) =>
        command.Has("acks") && World.Story.Members.Count > 1 ? Acks.Peers(1) : Acks.Local;

    public override string PlanSettings(Dice dice) => dice.Pick("", "handover=20", "acks");

    public override void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(20, 35))
        {
            var change = PlanChange(plan, at);
            var end = plan.Dice.Chance(0.15) ? "rollback" : plan.Maybe(0.3, "implicit");
            plan.Add(at, $"{change} at={node} {end}");
        }
    }

    public override void Prepare() => SharedDatabase.Create(World);

    /// <summary>
    /// The simulation has one thread, so no reader can be in a writer's way. If two relays create
    /// a topic's lease at once, EF Core logs the insert that loses.
    /// </summary>
    public override bool ExpectsWarning(string name, string text) => name == "WriteAheadLogMissing"
        || (text.Contains("INSERT INTO \"GossipOutboxTopics\"") && World.Database is not null)
        || (name is "RowsFailed" or RowFailed && HasJammed);

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        problem.Code == RowFailed && HasJammed;

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Topics = [.. options.Topics, TopicRef.Parse(Topic)] };

    public override void AddServices(Instance instance, IServiceCollection services)
    {
        Instances.Add(instance);
        Rows.WatchClockAfterStart(instance);
        services.AddDbContext<SharedDatabase>(builder => SharedDatabase.Configure(
            builder.AddInterceptors(new RowDeletionWatch(this, instance)), World));
        services.AddGossipOutbox<SharedDatabase>(Options);
        services.AddLogging(logging => logging
            .AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning)
            .AddProvider(new HandoverWatch(this, instance)));
    }

    public override void OnStarted(Instance instance) =>
        instance.KeepRunning("outbox reader", () => HandleMessagesAsync(instance));

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" or "cancel" => instance => RunTransactionAsync(instance, step),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance)
    {
        List<OutboxRow> received = [];
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            Topic, new() { StopAtEnd = true }, instance.Stopping))
        {
            Rows.RecordDelivery(instance, delivery, received);
        }

        _stored[instance.Machine] = received;
    }

    public override IEnumerable<Finding> FindUnmet() =>
        _stored.SelectMany(node => Rows.FindMissing(node.Key, node.Value))
            .Concat(Rows.FindUndeleted());

    private static string PlanChange(Planner plan, double at)
    {
        var dice = plan.Dice;
        var numbers = Enumerable.Range(0, dice.Pick(1, 1, 3)).Select(_ => plan.NextNumber());
        var extra = dice.Pick("", "", "acks", "expires", "fail");
        if (dice.Chance(0.6))
        {
            var partition = plan.Maybe(0.8, $"partition={dice.Pick("x", "y")}");
            var jam = plan.Maybe(0.06, $"jam={dice.Pick(2, 6)}");
            return $"publish n={string.Join(',', numbers)} {partition} {extra} {jam}";
        }

        var (number, timer) = (plan.NextNumber(), $"timer={dice.Pick("s", "t")}");
        var name = dice.Pick(timer, timer, $"id=i{number}", "partition=x");
        if (name == $"id=i{number}")
        {
            plan.Add(at + dice.Seconds(0, 5), $"cancel timer=i{number} at={plan.PickMember()}");
        }

        return dice.Chance(0.2)
            ? $"cancel {timer}"
            : $"publish n={number} delay={dice.Pick(3, 20, 40, 3_600)} {name} {extra}";
    }

    private async Task RunTransactionAsync(Instance instance, Command step)
    {
        await using var scope = instance.Services.CreateAsyncScope();
        var database = scope.ServiceProvider.GetRequiredService<SharedDatabase>();
        await using var transaction =
            step.Has("implicit") ? null : await database.Database.BeginTransactionAsync();
        var markers = AddRows(database, step);
        await database.SaveChangesAsync();
        if (step.Has("rollback"))
        {
            await transaction!.RollbackAsync();
            return;
        }

        if (step.Has("jam"))
        {
            database.Jam(World, markers[markers.Count / 2], step.Duration("jam"));
        }

        await (transaction?.CommitAsync() ?? Task.CompletedTask);
        Rows.RecordCommit(instance, step, markers);
    }

    private List<string> AddRows(SharedDatabase database, Command step)
    {
        if (step.Verb == "cancel")
        {
            database.CancelDelayed(Topic, step.Text("timer"));
            return [];
        }

        var numbers = step.List("n").Select(int.Parse);
        var markers = numbers.Select(number => Markers.Of(Name, number)).ToList();
        markers.ForEach(marker => database.Publish(Topic, marker, CreateOptions(step, marker)));
        return markers;
    }

    private PublishOptions CreateOptions(Command step, string marker) =>
        DeferredLabels.Create(marker, step) with
        {
            DelayKey = step.Find("timer"),
            MessageId = step.Find("id"),
            Acks = AcksOf(step),
        };

    /// <summary>All members get all messages, so only the inbox prevents repeated work.</summary>
    private async Task HandleMessagesAsync(Instance instance)
    {
        List<OutboxRow> received = [];
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            Topic, new(), instance.Stopping))
        {
            instance.Note($"read {delivery.Value}");
            if (Rows.RecordDelivery(instance, delivery, received) is { } row)
            {
                await HandleAsync(instance, delivery, row);
            }
        }
    }

    /// <summary>With "fail", a first attempt publishes a message and throws.</summary>
    private async Task HandleAsync(Instance instance, Message<string> message, OutboxRow row)
    {
        await using var scope = instance.Services.CreateAsyncScope();
        var database = scope.ServiceProvider.GetRequiredService<SharedDatabase>();
        if (row.Step.Has("fail"))
        {
            Task attempt = database.HandleOnceAsync("reader", message, () =>
            {
                database.Publish(Topic, "a saved message of a failed handler");
                database.SaveChanges();
                database.Publish(Topic, "an unsaved message of a failed handler");
                throw new TimeoutException();
            });
            await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var hasRun = false;
        var result = await database.HandleOnceAsync("reader", message, () =>
        {
            hasRun = true;
            Rows.RecordHandled(row);
        });
        if (result != hasRun || !row.WasHandled)
        {
            Fail("inbox-result", $"The inbox has skipped {row}, or wrongly returned {result}.");
        }
    }
}
