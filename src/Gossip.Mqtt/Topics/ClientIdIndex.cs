using System.Collections.Immutable;

namespace Gossip.Mqtt.Topics;

/// <summary>Keeps clients in the order of their ids, for searches and pages. Thread-safe.</summary>
internal sealed class ClientIdIndex
{
    private ImmutableSortedSet<ClientKey> _clients =
        ImmutableSortedSet<ClientKey>.Empty.WithComparer(ClientKey.Order);

    /// <summary>Returns the clients that do not precede a key, in order.</summary>
    public IEnumerable<ClientKey> ListFrom(ClientKey first)
    {
        var clients = Volatile.Read(ref _clients);
        var found = clients.IndexOf(first);
        var start = found < 0 ? ~found : found;
        return Enumerable.Range(start, clients.Count - start).Select(index => clients[index]);
    }

    public void Add(ClientKey client) =>
        ImmutableInterlocked.Update(ref _clients, clients => clients.Add(client));

    public void Remove(ClientKey client) =>
        ImmutableInterlocked.Update(ref _clients, clients => clients.Remove(client));
}
