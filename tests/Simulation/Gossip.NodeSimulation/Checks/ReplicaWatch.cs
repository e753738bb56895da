using System.Reflection;
using Akka.Actor;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Storage.Shared;
using Gossip.Actors.Storage.Sql;

namespace Gossip.NodeSimulation;

/// <summary>
/// Compares each idle topic of an instance with a fresh load from the shared tables. An instance
/// builds that state from its own commits and from what it follows, and a difference can stay
/// without effect for long. So, unlike all other checks, this one reads the node's private state.
/// </summary>
internal sealed class ReplicaWatch(World world, Instance instance, SimulatedOneStore tables)
{
    /// <summary>These lose commits or their answers, or make gaps and forks.</summary>
    private const FaultKinds Unsteady =
        FaultKinds.DatabaseOutage | FaultKinds.DiskLoss | FaultKinds.Clock;

    /// <summary>An instance polls once a second.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private static readonly Situation Compared = new("one-store: an idle topic was compared");
    private static readonly Situation Reloaded = new("one-store: a topic was reloaded");

    private readonly Dictionary<TopicId, (TopicReplica, TopicVersion)> _compared = [];

    /// <summary>The counters that each topic had in the previous round.</summary>
    private readonly Dictionary<TopicId, TopicVersion> _stored = [];

    private readonly List<string> _behind = [];
    private long _reloads;

    private SharedStore Store => (SharedStore)instance.Node.StoreFeatures.Database!;

    public async Task RunAsync()
    {
        while (instance.IsServing)
        {
            CheckReloads();
            _behind.Clear();

            // A restore has replaced the tables of an instance that must stop.
            if (!Store.HasLostCommits && !instance.HasLostSeat
                && instance.Machine.Database!.IsReachableFrom(instance.Machine.Hardware))
            {
                CompareAll();
            }

            await instance.DelayAsync(Interval);
        }
    }

    public IEnumerable<Finding> FindUnmet() => _behind.Where(_ => instance.IsServing)
        .Select(text => new Finding("one-store.not-followed", text));

    private static T? Read<T>(object owner, string name)
    {
        const BindingFlags Any = BindingFlags.Instance | BindingFlags.NonPublic;
        return (T?)(owner.GetType().GetField(name, Any) is { } found
            ? found.GetValue(owner)
            : owner.GetType().GetProperty(name, Any)!.GetValue(owner));
    }

    private static List<string> Describe(TopicState topic, CausalPast past, long position) =>
    [
        $"position {position}",
        .. past.Clock.Components.Select(part => $"clock {part.Key} {part.Value}"),
        .. from digest in topic.Durable.Values select $"digest {digest}",
        .. from log in topic.Logs.ReadOnlyValues
           where log.IsKnown
           select $"log {log.Log} floor {log.Floor}/{log.FloorMax} holds {log.Holdings} "
               + $"{log.HeadId} delivered {log.Delivered} {log.DeliveredId} lost {log.Lost} "
               + $"skipped {log.Skipped} end {log.ClosedAt}",
    ];

    private void CheckReloads()
    {
        var hasReloaded = _reloads != (_reloads = Store.Reloads);
        world.Ledger.Count(Reloaded, hasReloaded);
        if (hasReloaded && !world.Accidents.Include(Unsteady) && !world.Story.Steps.Any(
            step => step.At <= world.Now && (step.Command.Verb is "erase" or "leave"
                || (step.Command.Verb == "purge" && world.Story.HasOutsidePeers))))
        {
            world.Ledger.Add(new("one-store.reloaded", $"{instance} had no cause to reload."));
        }
    }

    private void CompareAll()
    {
        var route = new SteadyRoute();
        using var session = new OneStoreSession(tables.File, instance.Node.SeatView!.Own.Id, route);
        foreach (var (id, actor, _) in Read<NodeCore>(instance.Node, "_node")!.Frame.Router.All)
        {
            if (id is MachineId.Topic
                && Read<ActorBase>(((ActorRefWithCell)actor).Underlying, "Actor") is { } running
                && Read<IStateMachine>(running, "StateMachine") is TopicReplica replica
                && Read<StoreFollower>(replica, "_follower") is not null)
            {
                Compare(replica, session);
            }
        }
    }

    private void Compare(TopicReplica replica, SqlSession session)
    {
        var topic = Read<TopicState>(replica, "_topic")!;
        var cache = new SqlTopicCache(session);
        if (cache.Find(topic.Id) is not { } row)
        {
            return;
        }

        var followed = Store.Writer.Shared!.Followed.All.Where(one => one.Number == row.Number)
            .Select(one => new TopicVersion(one.Number, one.Changes, one.Revision, one.Position))
            .FirstOrDefault();
        var stored = FollowedTopics.ReadVersion(session, row.Number);
        if (_stored.GetValueOrDefault(topic.Id) == stored && followed != stored)
        {
            _behind.Add($"In '{topic.Name}', {instance} has {followed} instead of {stored}.");
        }

        _stored[topic.Id] = stored;
        if (followed != stored || Read<PendingCommit>(replica, "_committing") is not null
            || topic.Next is not { IsEmpty: true, Touched.Count: 0 }
            || _compared.GetValueOrDefault(topic.Id) == (replica, stored))
        {
            return;
        }

        _compared[topic.Id] = (replica, stored);
        world.Ledger.Count(Compared);
        var record = cache.Load(new(topic.Id, topic.Name), generation: 0);
        var (fresh, delivery) = (new TopicState(record), Read<Delivery>(replica, "_delivery")!);
        var loaded = Describe(fresh, new(fresh), record.Position);
        var held = Describe(topic, delivery.Past, delivery.Position);
        if (!held.SequenceEqual(loaded))
        {
            world.Ledger.Add(new(
                "one-store.differs-from-load",
                $"In '{topic.Name}', {instance} has [{string.Join("; ", held.Except(loaded))}], "
                + $"and a load gives [{string.Join("; ", loaded.Except(held))}]."));
        }
    }
}
