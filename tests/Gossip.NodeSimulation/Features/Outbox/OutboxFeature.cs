using Gossip.Actors;
using Gossip.Actors.Hosting;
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

    private readonly OutboxRows _rows;
    private readonly Dictionary<Machine, List<OutboxRow>> _stored = [];

    public OutboxFeature() => _rows = new(this);

    public override string Name => "outbox";

    public override string PlanSettings(Dice dice) => dice.Pick("", "", "acks");

    public override void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(20, 35))
        {
            var change = PlanChange(plan);
            plan.Add(at, $"{change} at={node} {plan.Maybe(0.15, "rollback")}");
        }
    }

    public override void Prepare() => SharedDatabase.Create(World);

    /// <summary>The simulation has one thread, so no reader can be in a writer's way.</summary>
    public override bool ExpectsWarning(string name, string text) => name == "WriteAheadLogMissing";

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Topics = [.. options.Topics, TopicRef.Parse(Topic)] };

    public override void AddServices(
        Instance instance, GossipBuilder gossip, IServiceCollection services)
    {
        _rows.WatchClockAfterStart(instance);
        var waitsForPeer = Settings.Has("acks") && World.Story.Members.Count > 1;
        services.AddDbContext<SharedDatabase>(builder => SharedDatabase.Configure(builder, World));
        services.AddGossipOutbox<SharedDatabase>(
            new() { Acks = waitsForPeer ? Acks.Peers(1) : Acks.Local });
        services.AddLogging(logging => logging
            .AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning)
            .AddProvider(new HandoverWatch(_rows.RecordHandoverTimeout)));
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
            _rows.RecordDelivery(instance, delivery, received);
        }

        _stored[instance.Machine] = received;
    }

    public override IEnumerable<Finding> FindUnmet() =>
        _stored.SelectMany(node => _rows.FindMissing(node.Key, node.Value));

    private static string PlanChange(Planner plan)
    {
        var dice = plan.Dice;
        if (dice.Chance(0.6))
        {
            var numbers = Enumerable.Range(0, dice.Pick(1, 1, 3)).Select(_ => plan.NextNumber());
            var partition = plan.Maybe(0.8, $"partition={dice.Pick("x", "y")}");
            return $"publish n={string.Join(',', numbers)} {partition}";
        }

        var timer = $"timer={dice.Pick("s", "t")}";
        var delay = $"delay={dice.Pick(3, 20, 40, 3_600)}";
        return dice.Chance(0.2)
            ? $"cancel {timer}"
            : $"publish n={plan.NextNumber()} {delay} {plan.Maybe(0.5, timer)}";
    }

    private async Task RunTransactionAsync(Instance instance, Command step)
    {
        await using var scope = instance.Services.CreateAsyncScope();
        var database = scope.ServiceProvider.GetRequiredService<SharedDatabase>();
        await using var transaction = await database.Database.BeginTransactionAsync();
        var markers = AddRows(database, step);
        await database.SaveChangesAsync();
        if (step.Has("rollback"))
        {
            await transaction.RollbackAsync();
            return;
        }

        await transaction.CommitAsync();
        _rows.RecordCommit(instance, step, markers);
    }

    private List<string> AddRows(SharedDatabase database, Command step)
    {
        if (step.Verb == "cancel")
        {
            database.CancelDelayed(Topic, step.Text("timer"));
            return [];
        }

        var options = new PublishOptions
        {
            PartitionKey = step.Find("partition"),
            Delay = step.Has("delay") ? step.Duration("delay") : null,
            DelayKey = step.Find("timer"),
        };
        var numbers = step.List("n").Select(int.Parse);
        var markers = numbers.Select(number => Markers.Of(Name, number)).ToList();
        markers.ForEach(marker => database.Publish(Topic, marker, options));
        return markers;
    }

    /// <summary>All members get all messages, so only the inbox prevents repeated work.</summary>
    private async Task HandleMessagesAsync(Instance instance)
    {
        List<OutboxRow> received = [];
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            Topic, new(), instance.Stopping))
        {
            instance.Note($"read {delivery.Value}");
            _rows.RecordDelivery(instance, delivery, received);
            await using var scope = instance.Services.CreateAsyncScope();
            var database = scope.ServiceProvider.GetRequiredService<SharedDatabase>();
            await database.HandleOnceAsync(
                "reader", delivery, () => _rows.RecordHandled(delivery.Value));
        }
    }
}
