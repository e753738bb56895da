using Gossip.Actors.Protocol;
using Gossip.Actors.Storage.Keys;

namespace Gossip.NodeSimulation;

/// <summary>The DID with which each machine of a fleet was installed or has last started.</summary>
internal sealed class FleetKeys(Feature fleet)
{
    private readonly Dictionary<Machine, Did> _keys = [];

    /// <summary>The first node of the hub, followed by the second if there is one.</summary>
    public Did[] Hub => [.. World.Story.Members.Select(name => _keys[World.GetMachine(name)])];

    private World World => fleet.World;

    /// <summary>Does what "gossip key new" does. Keys are seeded only within a process.</summary>
    public void CreateAll()
    {
        World.Clients.Post(() => World.Machines.ForEach(machine =>
        {
            using var key = KeyFile.LoadOrCreate(machine.Disk.Path);
            _keys[machine] = key.Self;
        }));
        World.Loop.RunUntil(() => _keys.Count > 0, 1.Seconds());
    }

    /// <summary>Records the key of a node that has started, and returns whether it is new.
    /// </summary>
    public bool Update(Instance instance)
    {
        var isNew = !_keys.ContainsValue(instance.Node.Did);
        _keys[instance.Machine] = instance.Node.Did;
        return isNew;
    }

    public IEnumerable<string> OfSite(string site) => _keys
        .Where(pair => pair.Key.Original.Name == site)
        .Select(pair => pair.Value.ToString())
        .Distinct();
}
