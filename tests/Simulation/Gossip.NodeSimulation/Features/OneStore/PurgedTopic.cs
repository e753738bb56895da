namespace Gossip.NodeSimulation;

/// <summary>
/// A topic that every instance reads slowly, and that any of them purges for the whole database.
/// </summary>
internal sealed class PurgedTopic(OneStoreFeature feature)
{
    public const string Name = "one-store-purged";

    private static readonly Situation Purged = new("one-store: a purge deleted messages");
    private static readonly Situation Protected = new("one-store: another instance kept messages");

    private readonly Dictionary<string, Command> _steps = [];
    private readonly Dictionary<string, TimeSpan> _published = [];
    private readonly Dictionary<Instance, (TimeSpan Since, HashSet<string> Released)> _readers = [];

    private World World => feature.World;

    public void StartReader(Instance instance) =>
        instance.KeepReading("slow subscription", () => ReadAsync(instance));

    public async Task PublishAsync(Instance instance, string marker, Command step)
    {
        var began = World.Now;
        _steps[marker] = step;
        if (await Calls.TryAsync(() => instance.Node.PublishAsync(Name, marker)) is null)
        {
            _published[marker] = began;
        }
    }

    /// <summary>Only "force" may delete what a running instance has not acknowledged.</summary>
    public async Task PurgeAsync(Instance instance, bool isForced)
    {
        var earlier = _published.Keys.ToList();
        var before = World.Copies.FindMarkers(instance.Store.Disk);
        var error = await Calls.TryAsync(() => instance.Node.PurgeTopicAsync(Name, isForced));
        instance.Note($"purged {Name}: {error.Result()}");
        if (instance.Machine.Database is null || World.Accidents.Include(FaultKinds.DiskLoss))
        {
            return;
        }

        var left = World.Copies.FindMarkers(instance.Store.Disk);
        var held = earlier.FindAll(before.Contains);
        var unreleased =
            from marker in held
            from reader in _readers
            where reader.Key.IsServing && reader.Value.Since < _published[marker]
                && !reader.Value.Released.Contains(marker)
                && !World.Accidents.Include(FaultKinds.Hindrance, reader.Key.Machine)
            select (Marker: marker, Reader: reader.Key);
        if (error is not null)
        {
            World.Ledger.Count(Protected, unreleased.Any(one => one.Reader != instance));
            return;
        }

        World.Ledger.Count(Purged, held.Count > 0);
        if (held.Find(left.Contains) is { } kept)
        {
            feature.Fail("purged-stored", $"The database still has {kept} after a purge.");
        }

        if (!isForced && unreleased.FirstOrDefault() is { Marker: not null } lost)
        {
            feature.Fail(
                "unreleased-deleted",
                $"{instance} purged {lost.Marker} before {lost.Reader} had it.");
        }
    }

    private async Task ReadAsync(Instance instance)
    {
        await foreach (var message in instance.Node.SubscribeAsync<string>(
            Name, new() { Name = "slow" }, instance.Stopping))
        {
            // The first acknowledgement shows that the subscription is stored.
            var isKnown = _readers.TryGetValue(instance, out var reader);
            var work = _steps[message.Value].Duration("work");
            await Task.Delay(work, instance.Process.Clock, instance.Stopping);
            reader.Released?.Add(message.Value);
            await message.AcknowledgeAsync(instance.Stopping);
            if (!isKnown)
            {
                _readers[instance] = (World.Now, []);
            }
        }
    }
}
