using System.Collections.Concurrent;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// Named sets of clients, with the time at which each client was added. An empty set is removed.
/// One thread at a time may change the sets, and any number may read them.
/// </summary>
internal sealed class ClientSets
{
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<LocalClient, Membership>>
        _sets = new();

    public int Count => _sets.Count;

    public IEnumerable<KeyValuePair<LocalClient, Membership>> MembersOf(string name) =>
        _sets.TryGetValue(name, out var set) ? set : [];

    public void Add(string name, LocalClient client, Membership since) =>
        _sets.GetOrAdd(name, _ => new(concurrencyLevel: 1, capacity: 1)).TryAdd(client, since);

    public void Remove(string name, LocalClient client)
    {
        if (_sets.TryGetValue(name, out var set) && set.TryRemove(client, out _) && set.IsEmpty)
        {
            _sets.TryRemove(name, out _);
        }
    }
}
