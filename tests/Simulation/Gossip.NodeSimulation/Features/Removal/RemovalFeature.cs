using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// A topic that members purge, leave and join again, always without force. A node that has left
/// returns with its next publish or "join", or when the faults have ended.
/// </summary>
internal sealed class RemovalFeature : Feature
{
    public const string Topic = "removal";

    private readonly HashSet<string> _acknowledged = [];
    private readonly Dictionary<Machine, (StoreId Store, HashSet<string> Markers)> _delivered = [];
    private readonly Removals _removals;
    private int _readers;

    public RemovalFeature() => _removals = new(this);

    public override string Name => Topic;

    public override IReadOnlyList<Moment> Moments => [Moment.Receipt];

    /// <summary>All messages that anybody has tried to publish.</summary>
    public List<string> Published { get; } = [];

    /// <summary>Returns the messages that a node delivers, without joining the topic.</summary>
    public static async Task<HashSet<string>> ReadAsync(Instance instance)
    {
        var page = await instance.Node.ReadAsync(new(Topic), 0, 1000, instance.Stopping);
        var messages = page.SelectMany(entry => entry.Payloads);
        return [.. messages.Select(message => Encoding.UTF8.GetString(message.Data.Span))];
    }

    public override void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(12, 25))
        {
            plan.Add(at, $"publish at={node} n={plan.NextNumber()}");
        }

        foreach (var (at, node) in plan.PickCalls(2, 6).Where(_ => plan.Dice.Chance(0.6)))
        {
            var verb = plan.Dice.Pick("purge", "leave");
            plan.Add(at, $"{verb} at={node} {plan.Dice.Pick("", "", "read-all", "read-some")}");
            plan.Add(at + plan.Dice.Seconds(0, plan.Dice.Pick(0.01, 10)), $"join at={node}");
        }
    }

    /// <summary>A node that has left the topic stays away, also after a restart.</summary>
    public override void OnStarted(Instance instance)
    {
        if (!_removals.MayHaveLeft(instance.Tables))
        {
            instance.Start(() => Calls.TryAsync(() => JoinAsync(instance)));
        }
    }

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" => instance => PublishAsync(instance, Markers.Of(Name, step.Number("n"))),
        "join" => instance => Calls.TryAsync(() => JoinAndReadAsync(instance)),
        "purge" or "leave" => instance => Calls.TryAsync(() => RemoveAsync(instance, step)),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance) =>
        _delivered[instance.Machine] = (instance.Tables, await JoinAndReadAsync(instance));

    public override IEnumerable<Finding> FindUnmet()
    {
        var nodes = _delivered.Where(node => Machines.Contains(node.Key)).ToList();
        var offered = nodes.SelectMany(node => node.Value.Markers).ToHashSet();
        var owed = _acknowledged.Where(
            marker => !World.Copies.WasDestroyed(marker) && !_removals.MayHaveDeleted(marker));
        return
            from marker in offered.Union(owed)
            from node in nodes
            where !node.Value.Markers.Contains(marker)
                && !_removals.MayHavePurged(node.Value.Store.Disk, marker)
            select Describe(
                offered.Contains(marker) ? "diverged" : "lost", $"{node.Key} lacks {marker}.");
    }

    private static Task<bool> JoinAsync(Instance instance) =>
        instance.Node.JoinPublicAsync(new(Topic), instance.Stopping);

    private async Task<HashSet<string>> JoinAndReadAsync(Instance instance)
    {
        await JoinAsync(instance);
        var delivered = await ReadAsync(instance);
        _removals.CheckPurged(instance, delivered);
        return delivered;
    }

    /// <summary>
    /// With "read-some", a named subscription leaves the last message unacknowledged, so that the
    /// removal needs force. Afterwards, it is deleted.
    /// </summary>
    private async Task RemoveAsync(Instance instance, Command step)
    {
        Func<Task> remove = step.Verb == "purge"
            ? () => _removals.PurgeAsync(instance)
            : () => _removals.LeaveAsync(instance);
        if (!step.Has("read-all") && !step.Has("read-some"))
        {
            await remove();
            return;
        }

        var name = $"reader-{++_readers}";
        var subscription = await instance.Node.SubscribeAsync(new TopicName(Topic), name);
        var entries = await instance.Node.ReadAsync(new(Topic), 0, 1000, instance.Stopping);
        if (entries.SkipLast(step.Has("read-some") ? 1 : 0).LastOrDefault() is { } last)
        {
            await subscription.AcknowledgeAsync(last.Position);
        }

        if (await Calls.TryAsync(remove) is null && step.Has("read-some") && !entries.IsEmpty
            && !World.Accidents.Include(FaultKinds.DiskLoss))
        {
            Fail("unread-deleted", $"{instance} has deleted an unread message without force.");
        }

        await instance.Node.UnsubscribeAsync(new(Topic), name);
    }

    private async Task PublishAsync(Instance instance, string marker)
    {
        Published.Add(marker);
        var error = await Calls.TryAsync(() => instance.Node.PublishAsync(Topic, marker));
        instance.Note($"published {marker}: {error.Result()}");
        if (error is null)
        {
            _acknowledged.Add(marker);
            this.CheckReceipt(instance, marker);
        }
    }
}
