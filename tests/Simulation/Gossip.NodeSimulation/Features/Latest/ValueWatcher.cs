namespace Gossip.NodeSimulation;

/// <summary>Fills a cache from a watch on one instance, and checks that it keeps up.</summary>
internal sealed class ValueWatcher(LatestFeature latest, Instance instance)
{
    /// <summary>The manual promises a second for an expiry, which is the slowest change.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(1.1);

    private readonly Dictionary<string, (string? Value, TimeSpan At)> _cache = [];

    public string? Find(string key) => _cache.GetValueOrDefault(key).Value;

    public async Task WatchAsync()
    {
        _cache.Clear();
        var values = LatestFeature.GetValues(instance);
        await foreach (var (key, current) in values.WatchAsync("", instance.Stopping))
        {
            _cache[key] = (current?.Value, latest.World.Now);
            instance.Note($"watched {key}: {current?.Value ?? "no value"}");

            // This has nearly every state of every node checked.
            await latest.Reader.ReadAsync(instance, key);
        }
    }

    public async Task CompareAsync(string key)
    {
        var began = latest.World.Now;
        var state = await latest.Reader.ReadAsync(instance, key);
        await instance.DelayAsync(LagMax);
        var isUnchanged = state == await latest.Reader.ReadAsync(instance, key);
        var cached = _cache.GetValueOrDefault(key);
        var isHindered = latest.World.Accidents.Include(
            FaultKinds.Hindrance, instance.Machine, instance.CreatedAt);
        if (isUnchanged && cached.Value != state.Value && cached.At < began
            && instance.IsServing && !isHindered)
        {
            latest.Fail("watcher-late", $"The watcher at {instance} lacks {state} for {key}.");
        }
    }
}
