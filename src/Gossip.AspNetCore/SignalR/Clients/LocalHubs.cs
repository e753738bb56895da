using System.Collections.Concurrent;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>The hubs that this instance has used, by name. Thread-safe.</summary>
internal sealed class LocalHubs
{
    private readonly ConcurrentDictionary<string, LocalHub> _hubs = new();

    public bool HaveHadClients => _hubs.Values.Any(hub => hub.HasHadClients);

    public IEnumerable<LocalClient> Clients => _hubs.Values.SelectMany(hub => hub.Clients);

    public LocalHub Open(string name) => _hubs.GetOrAdd(name, _ => new());

    public LocalHub? Find(string name) => _hubs.GetValueOrDefault(name);

    /// <summary>Closes the clients that had connected by a time, and returns their number.
    /// </summary>
    public int CloseConnectedBy(TimeSpan time)
    {
        var closed = 0;
        foreach (var client in Clients)
        {
            if (client.ConnectedAt <= time && client.TryClose())
            {
                closed++;
            }
        }

        return closed;
    }
}
