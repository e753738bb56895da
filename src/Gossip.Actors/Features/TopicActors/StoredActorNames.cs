using System.Collections.Concurrent;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Remembers the topic actors that have stored a state, an event or a publish key, and reports
/// those that are no longer attached. All of that is stored under the actor's name, so an actor
/// that was renamed starts from the first entry and publishes its output again.
/// </summary>
internal sealed class StoredActorNames(NodeContext node, IEntryStore entries)
{
    /// <summary>The time that an application has to attach its actors after the start.</summary>
    private static readonly TimeSpan AttachTime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, bool> _recorded = new(StringComparer.Ordinal);

    /// <summary>Stored actors that have not been attached since the start.</summary>
    private readonly ConcurrentDictionary<string, bool> _absent = new(StringComparer.Ordinal);

    /// <summary>Absent actors that have been logged.</summary>
    private readonly ConcurrentDictionary<string, bool> _reported = new(StringComparer.Ordinal);

    /// <summary>The actors that were reported as absent and are still not attached.</summary>
    public IEnumerable<string> Absent => _reported.Keys.Order(StringComparer.Ordinal);

    private SqlStore? Store => StoreFeatures.Of(entries).Database;

    /// <summary>Reads the names, and reports absent actors after a while.</summary>
    public async Task BeginAsync(CancellationToken stopping)
    {
        foreach (var name in Store is { } store
            ? await store.ActorNamesAsync().ConfigureAwait(false)
            : [])
        {
            _absent[name] = _recorded[name] = true;
        }

        if (!_absent.IsEmpty)
        {
            _ = ReportLaterAsync(stopping);
        }
    }

    public void NoteAttached(TopicActorRegistration actor)
    {
        _absent.TryRemove(NameOf(actor), out _);
        _reported.TryRemove(NameOf(actor), out _);
    }

    /// <summary>Records an actor that stores something. The actor does not wait for it.</summary>
    public void Record(TopicActorRegistration actor)
    {
        var name = NameOf(actor);
        if (!actor.StartsOnDemand && _recorded.TryAdd(name, true))
        {
            _ = WriteAsync(name, isStored: true);
        }
    }

    public bool AreIn(TopicName topic) => _recorded.Keys.Any(name => IsIn(topic, name));

    /// <summary>Forgets the actors of a topic that was left; the store already has.</summary>
    public void Forget(TopicName topic)
    {
        foreach (var names in new[] { _recorded, _absent, _reported })
        {
            names.Keys.Where(name => IsIn(topic, name)).ToList()
                .ForEach(name => names.TryRemove(name, out _));
        }
    }

    /// <summary>Logs a warning for each absent actor, once: it may be gone on purpose.</summary>
    public void ReportAbsent()
    {
        foreach (var name in _absent.Keys.Order(StringComparer.Ordinal))
        {
            if (_absent.TryRemove(name, out _))
            {
                _reported[name] = true;
                node.Logger.ActorAbsent(name);
                _ = WriteAsync(name, isStored: false);
                _recorded.TryRemove(name, out _);
            }
        }
    }

    private static bool IsIn(TopicName topic, string name) =>
        name[..name.LastIndexOf('/')] == topic.Value;

    private static string NameOf(TopicActorRegistration actor) => $"{actor.Topic}/{actor.Name}";

    private async Task ReportLaterAsync(CancellationToken stopping)
    {
        await Task.Delay(AttachTime, node.Time, stopping).ConfigureAwait(false);
        ReportAbsent();
    }

    private async Task WriteAsync(string name, bool isStored)
    {
        try
        {
            await (Store?.WriteActorNameAsync(name, isStored) ?? Task.CompletedTask)
                .ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The store reports its own faults. The actor's next write tries again.
            _recorded.TryRemove(name, out _);
        }
    }
}
