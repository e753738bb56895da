using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.NodeSimulation.Caching;

/// <summary>A distributed cache that every instance reaches at once, and that evicts nothing.
/// </summary>
internal sealed class SharedCache : IDistributedCache
{
    private readonly Dictionary<string, byte[]> _entries = [];

    public byte[]? Get(string key) => _entries.GetValueOrDefault(key);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        _entries[key] = value;

    public void Remove(string key) => _entries.Remove(key);

    public void Refresh(string key)
    {
    }

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        Task.Run(() => Get(key), token);

    public Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options,
        CancellationToken token = default) => Task.Run(() => Set(key, value, options), token);

    public Task RemoveAsync(string key, CancellationToken token = default) =>
        Task.Run(() => Remove(key), token);

    public Task RefreshAsync(string key, CancellationToken token = default) => Task.CompletedTask;
}
