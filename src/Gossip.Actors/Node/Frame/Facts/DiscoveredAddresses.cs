using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>The addresses that were found by other means than the options. Thread-safe.</summary>
internal sealed class DiscoveredAddresses
{
    private readonly ConcurrentDictionary<(string Address, object Source), bool> _found = new();

    public IEnumerable<string> All => _found.Keys.Select(key => key.Address).Distinct();

    public void Add(string address, object source) => _found[(address, source)] = true;

    /// <summary>Returns whether this was the last source that reported the address.</summary>
    public bool Remove(string address, object source) =>
        _found.TryRemove((address, source), out _) && !All.Contains(address);

    public void RemoveAll(Predicate<string> isGone) => _found.Keys
        .Where(key => isGone(key.Address)).ToList().ForEach(key => _found.TryRemove(key, out _));
}
