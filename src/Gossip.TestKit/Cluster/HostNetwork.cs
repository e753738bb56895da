using System.Collections.Concurrent;
using Gossip.Actors.Hosting;
using Gossip.Actors.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.TestKit.Cluster;

/// <summary>What the hosts of one <see cref="TestHosts"/> share. Thread-safe.</summary>
internal sealed class HostNetwork
{
    private readonly Lock _gate = new();
    private readonly List<TestHost> _hosts = [];
    private readonly ConcurrentDictionary<(string Topic, string Group), bool> _groups = new();

    public MemoryNetwork Memory { get; } = new();

    /// <summary>The hosts that are starting or have started, and have not stopped.</summary>
    public List<TestHost> Running
    {
        get
        {
            lock (_gate)
            {
                return _hosts.FindAll(host => !host.HasStopped);
            }
        }
    }

    /// <summary>Adds a host, and gives it the next number, from 1.</summary>
    public TestHost Add(IServiceProvider services)
    {
        var started = services.GetRequiredService<GossipService>().Started;
        lock (_gate)
        {
            _hosts.Add(new(this, _hosts.Count + 1, started));
            return _hosts[^1];
        }
    }

    /// <summary>Returns true only for the first worker of a consumer group.</summary>
    public bool AddWorker(string topic, string group) => _groups.TryAdd((topic, group), true);
}
