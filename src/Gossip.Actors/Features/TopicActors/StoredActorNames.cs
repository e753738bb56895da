using System.Collections.Concurrent;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Remembers the topic actors that have stored a state, an event or a publish key, and finds those
/// that are no longer attached. All of that is stored under the actor's name, so an actor that was
/// renamed would start from the first entry and publish its output again.
/// </summary>
internal sealed class StoredActorNames(NodeContext node, IEntryStore entries)
{
    /// <summary>
    /// Replaces the traits of an actor that was removed. It is then not the former name of any
    /// other, and is not new if a rollback brings it back.
    /// </summary>
    private const string Removed = "-";

    /// <summary>The time that an application has to attach its actors after the start.</summary>
    private static readonly TimeSpan AttachTime = TimeSpan.FromMinutes(1);

    /// <summary>The <see cref="TopicActorRegistration.Traits"/> of each stored actor.</summary>
    private readonly ConcurrentDictionary<string, string> _recorded = new(StringComparer.Ordinal);

    /// <summary>Stored actors that have not been attached since the start.</summary>
    private readonly ConcurrentDictionary<string, bool> _absent = new(StringComparer.Ordinal);

    /// <summary>Absent actors that have been logged.</summary>
    private readonly ConcurrentDictionary<string, bool> _reported = new(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<string, bool> _attached = new(StringComparer.Ordinal);

    /// <summary>For each new actor, the stored ones with which it shares a trait.</summary>
    private readonly ConcurrentDictionary<string, string[]> _similar = new(StringComparer.Ordinal);

    private readonly Pulse _changed = new();

    /// <summary>The actors that were reported as absent and are still not attached.</summary>
    public IEnumerable<string> Absent => _reported.Keys.Order(StringComparer.Ordinal);

    /// <summary>Completes when the next actor is attached.</summary>
    public Task NextChange => _changed.Next;

    private SqlStore? Store => StoreFeatures.Of(entries).Database;

    /// <summary>Reads the names, and reports absent actors after a while.</summary>
    public async Task BeginAsync(CancellationToken stopping)
    {
        foreach (var (name, traits) in Store is { } store
            ? await store.ActorNamesAsync().ConfigureAwait(false)
            : [])
        {
            _recorded[name] = traits;
            if (traits != Removed)
            {
                _absent[name] = true;
            }
        }

        if (!_absent.IsEmpty)
        {
            _ = ReportLaterAsync(stopping);
        }
    }

    /// <summary>Looks for former names before an actor is attached.</summary>
    public async Task CompareAsync(TopicActorRegistration actor)
    {
        var name = NameOf(actor);
        if (actor.Traits.Length == 0 || _recorded.ContainsKey(name))
        {
            return;
        }

        // The import of an old seat adds its records when the topic is joined.
        var imported = Store is SharedStore shared
            ? await shared.ActorNamesAsync().ConfigureAwait(false)
            : [];
        var stored = _recorded.Select(own => (Name: own.Key, Traits: own.Value))
            .Concat(imported).DistinctBy(record => record.Name).ToList();
        _similar[name] = stored.Exists(record => record.Name == name) ? [] :
        [
            .. from record in stored
               where IsIn(actor.Topic, record.Name)
                   && record.Traits.Split('\n').Intersect(actor.Traits.Split('\n')).Any()
               select record.Name,
        ];
    }

    public void NoteAttached(TopicActorRegistration actor)
    {
        var name = NameOf(actor);
        _attached[name] = true;
        _absent.TryRemove(name, out _);
        _reported.TryRemove(name, out _);
        if (_recorded.ContainsKey(name))
        {
            Record(actor);
        }

        _changed.Beat();
    }

    /// <summary>Returns the name that a new actor appears to have had; null for none.</summary>
    public string? FormerNameOf(TopicActorRegistration actor) =>
        _similar.GetValueOrDefault(NameOf(actor), [])
            .FirstOrDefault(name => !_attached.ContainsKey(name))?.Split('/')[^1];

    /// <summary>An actor that runs beside a similar one is not its new name, also later.</summary>
    public void NoteBegun(TopicActorRegistration actor)
    {
        if (_similar.GetValueOrDefault(NameOf(actor)) is [_, ..])
        {
            Record(actor);
        }
    }

    /// <summary>Records an actor that stores something. The actor does not wait for it.</summary>
    public void Record(TopicActorRegistration actor)
    {
        var name = NameOf(actor);
        if (!actor.StartsOnDemand && _recorded.GetValueOrDefault(name) != actor.Traits)
        {
            _similar.TryRemove(name, out _);
            Write(name, actor.Traits);
        }
    }

    public bool AreIn(TopicName topic) =>
        _recorded.Any(record => record.Value != Removed && IsIn(topic, record.Key));

    /// <summary>Whether a stored actor of a topic has not been attached yet, but still may be.
    /// </summary>
    public bool AreAwaitedIn(TopicName topic) => _absent.Any(actor => IsIn(topic, actor.Key));

    /// <summary>Forgets the actors of a topic that was left; the store already has.</summary>
    public void Forget(TopicName topic)
    {
        foreach (var name in _recorded.Keys.Where(name => IsIn(topic, name)))
        {
            _recorded.TryRemove(name, out _);
            _absent.TryRemove(name, out _);
            _reported.TryRemove(name, out _);
        }
    }

    /// <summary>
    /// Logs a warning for each absent actor, once: it may be gone on purpose. One for which a new
    /// actor waits is kept, so that a restart does not end that wait.
    /// </summary>
    public void ReportAbsent()
    {
        foreach (var name in _absent.Keys.Except(_similar.Values.SelectMany(names => names))
            .Order(StringComparer.Ordinal))
        {
            if (_absent.TryRemove(name, out _))
            {
                _reported[name] = true;
                node.Logger.ActorAbsent(name);
                Write(name, Removed);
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

    private void Write(string name, string traits)
    {
        _recorded[name] = traits;
        _ = WriteAsync(name, traits);
    }

    private async Task WriteAsync(string name, string traits)
    {
        try
        {
            await (Store?.WriteActorNameAsync(name, traits) ?? Task.CompletedTask)
                .ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The store reports its own faults. The actor's next write tries again.
            _recorded.TryRemove(name, out _);
        }
    }
}
