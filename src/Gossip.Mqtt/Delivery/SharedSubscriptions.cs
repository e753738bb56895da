using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>Runs a worker for each shared subscription with a member here. Thread-safe.</summary>
/// <remarks>
/// With a memory topic, each subscription has a second group there, which a second instance runs.
/// </remarks>
internal sealed class SharedSubscriptions(
    ListenerContext context, MqttJob.Starter startJob, string topic, PeerWatch peers,
    SharedRelay relay)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, SharedWorker> _workers = [];

    /// <summary>The leaves and deletions that a new worker of the group must wait for.</summary>
    private readonly Dictionary<string, Task> _endings = [];

    private string[] _unused = [];

    public int Count => _workers.Count;

    /// <summary>Set if this instance is the one for the memory topic.</summary>
    private MemoryRoute? Route { get; init; }

    private SharedSubscriptions? InMemory { get; init; }

    private IEnumerable<(SharedGroup Of, ConsumerGroupStatus Status)> Groups =>
        from status in context.Node.Groups.List()
        let shared = SharedGroup.Parse(status.Name)
        where status.Topic == topic && shared is not null
        select (shared.Value, status);

    public static SharedSubscriptions Create(
        ListenerContext context, MqttJob.Starter startJob, string topic, PeerWatch peers,
        SharedRelay relay, MemoryRoute? memory) =>
        new(context, startJob, topic, peers, relay)
        {
            InMemory = memory is null
                ? null
                : new(context, startJob, memory.Topic, peers, relay) { Route = memory },
        };

    public static string GroupOf(string filter) => SharedGroup.Of(filter).Name;

    /// <summary>Returns the names of the groups of all nodes.</summary>
    public HashSet<string> ListGroups()
    {
        var groups = Groups.Select(group => group.Of.Name).ToHashSet();
        using var scope = _gate.EnterScope();
        groups.UnionWith(_workers.Keys);
        return groups;
    }

    /// <summary>Returns null if the subscription has no member at this node.</summary>
    public SharedMembers? FindMembers(string filter)
    {
        using var scope = _gate.EnterScope();
        return _workers.GetValueOrDefault(GroupOf(filter))?.Members;
    }

    /// <summary>Completes when the group will get all messages that are published later.</summary>
    /// <param name="session">The new member.</param>
    /// <param name="filter">Its filter.</param>
    /// <param name="prepare">Runs before the group is joined, unless it has a member here.</param>
    public Task JoinAsync(ActiveSession session, string filter, Func<Task>? prepare = null)
    {
        var inMemory = InMemory?.JoinAsync(session, filter) ?? Task.CompletedTask;
        var group = GroupOf(filter);
        using var scope = _gate.EnterScope();
        if (!_workers.TryGetValue(group, out var worker))
        {
            var start = session.State.Subscriptions.Find(filter)!.GroupStart;
            worker = _workers[group] = new(context, startJob, relay, filter, start, Route);
            var previous = _endings.Remove(group, out var ending) ? ending : Task.CompletedTask;

            // A running worker drops a message that none of its members may read.
            worker.Members.Add(session);
            worker.Start(previous, prepare);
        }
        else
        {
            worker.Members.Add(session);
        }

        var joined = Route is { IsUsable: false } ? Task.CompletedTask : worker.Joined;
        return Task.WhenAll(joined, inMemory).WaitAsync(session.Control.Closing);
    }

    public void Leave(ActiveSession session, string filter)
    {
        InMemory?.Leave(session, filter);
        var group = GroupOf(filter);
        using var scope = _gate.EnterScope();
        var worker = _workers.GetValueOrDefault(group);
        worker?.Members.Remove(session);
        if (worker is { Members.Count: 0 })
        {
            worker.Leave();
            _workers.Remove(group);
            _endings[group] = worker.Ended;
        }
    }

    public Task WaitForEndingsAsync()
    {
        var inMemory = InMemory?.WaitForEndingsAsync() ?? Task.CompletedTask;
        using var scope = _gate.EnterScope();
        return Task.WhenAll([.. _endings.Values, inMemory]);
    }

    /// <summary>
    /// Deletes the groups that were unused at this call and the previous one. It deletes none while
    /// a peer may have sessions that this node does not know yet.
    /// </summary>
    public Task DeleteUnusedAsync(IEnumerable<string> storedFilters, CancellationToken stop)
    {
        var unused = FindUnused([.. storedFilters.Distinct().Select(SharedGroup.Of)]);
        var due = unused.Intersect(_unused).ToArray();
        due = due.Length > 0 && peers.MayDeleteUnused() ? due : [];
        _unused = unused;
        List<Task> deletions = [InMemory?.DeleteUnusedAsync([], stop) ?? Task.CompletedTask];

        using var scope = _gate.EnterScope();
        foreach (var (group, _) in _endings.Where(ending => ending.Value.IsCompleted).ToArray())
        {
            _endings.Remove(group);
        }

        foreach (var group in due.Except(_workers.Keys).Except(_endings.Keys).ToArray())
        {
            _endings[group] = DeleteAsync(group, stop);
            deletions.Add(_endings[group]);
        }

        return Task.WhenAll(deletions);
    }

    /// <summary>
    /// Finds the groups without workers that no stored session needs. A session needs the keyed
    /// group only until the other one has taken over its progress.
    /// </summary>
    private string[] FindUnused(HashSet<SharedGroup> stored)
    {
        var groups = Groups.ToList();
        var replaced = (
            from known in groups
            let workers = known.Status.Workers
            where known.Status.Name == known.Of.Name
                && (workers.Count == 0 || workers.Any(SharedGroup.HasJoined))
            select known.Of.KeyedName).ToHashSet();
        return
        [
            .. from known in groups
               where known.Status.Workers.Count == 0
                   && (!stored.Contains(known.Of) || replaced.Contains(known.Status.Name))
               select known.Status.Name,
        ];
    }

    private async Task DeleteAsync(string group, CancellationToken stop)
    {
        try
        {
            await context.Node.Groups.DeleteAsync(topic, group, stop).ConfigureAwait(false);
        }
        catch (GossipException e)
            when (e.Code is GossipErrorCodes.GroupInUse or GossipErrorCodes.GroupUnknown)
        {
            // Another node has joined or deleted the group in the meantime.
        }
    }
}
