using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>Runs a worker for each shared subscription with a member here. Thread-safe.</summary>
internal sealed class SharedSubscriptions(ListenerContext context, string topic, PeerWatch peers)
{
    private const string GroupPrefix = "mqtt-share-";
    private const int HashBytes = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SharedWorker> _workers = [];

    /// <summary>The leaves and deletions that a new worker of the group must wait for.</summary>
    private readonly Dictionary<string, Task> _endings = [];

    private string[] _unused = [];

    public int Count => _workers.Count;

    private IEnumerable<ConsumerGroupStatus> Groups => context.Node.Groups.List().Where(group =>
        group.Topic == topic && group.Name.Length == GroupPrefix.Length + (2 * HashBytes)
        && group.Name.StartsWith(GroupPrefix, StringComparison.Ordinal));

    public static string GroupOf(string filter) => GroupPrefix
        + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(filter)), 0, HashBytes);

    public bool HasRoomFor(string filter)
    {
        var groups = Groups.Select(group => group.Name).ToHashSet();
        using var scope = _gate.EnterScope();
        groups.UnionWith(_workers.Keys);
        return groups.Count < context.Options.MaxSharedSubscriptions
            || groups.Contains(GroupOf(filter));
    }

    public Task JoinAsync(ActiveSession session, string filter)
    {
        var group = GroupOf(filter);
        using var scope = _gate.EnterScope();
        if (!_workers.TryGetValue(group, out var worker))
        {
            var start = session.State.Subscriptions.Find(filter)!.GroupStart;
            worker = _workers[group] = new(context, group, filter, start);
            worker.Start(_endings.Remove(group, out var ending) ? ending : Task.CompletedTask);
        }

        worker.Members.Add(session);
        return worker.Joined.WaitAsync(session.Control.Closing);
    }

    public void Leave(ActiveSession session, string filter)
    {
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
        using var scope = _gate.EnterScope();
        return Task.WhenAll(_endings.Values);
    }

    /// <summary>
    /// Deletes the groups that had no worker and no stored session at this call and the previous
    /// one. It deletes none while a peer may have sessions that this node does not know yet.
    /// </summary>
    public Task DeleteUnusedAsync(IEnumerable<string> storedFilters, CancellationToken stop)
    {
        string[] unused =
        [
            .. Groups.Where(group => group.Workers.Count == 0).Select(group => group.Name)
                .Except(storedFilters.Distinct().Select(GroupOf)),
        ];
        var due = peers.MayLackRecords() ? [] : unused.Intersect(_unused);
        _unused = unused;

        using var scope = _gate.EnterScope();
        foreach (var (group, _) in _endings.Where(ending => ending.Value.IsCompleted).ToArray())
        {
            _endings.Remove(group);
        }

        var deletions = new List<Task>();
        foreach (var group in due.Except(_workers.Keys).Except(_endings.Keys).ToArray())
        {
            _endings[group] = DeleteAsync(group, stop);
            deletions.Add(_endings[group]);
        }

        return Task.WhenAll(deletions);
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
