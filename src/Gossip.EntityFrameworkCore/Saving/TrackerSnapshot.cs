using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

#pragma warning disable EF1001 // EF Core has no public way to track an entity exactly as it was.

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// The entities of a context before a run that may fail, with their values, relationships and
/// states. Each commit moves it forward, because what is committed must not be saved again.
/// </summary>
internal sealed class TrackerSnapshot : IDisposable
{
    private readonly DbContext _db;
    private Tracked[]? _entities;
    private Action? _restorePublishes;

    private TrackerSnapshot(DbContext db)
    {
        (_db, _entities) = (db, Capture(db));
        _restorePublishes = ContextState.Of(db).Publishes?.Capture();
    }

    public bool HasChanges =>
        Array.Exists(_entities ?? [], entity => entity.State != EntityState.Unchanged);

    public static TrackerSnapshot Take(DbContext db)
    {
        var snapshot = new TrackerSnapshot(db);
        ContextState.Of(db).Snapshots.Add(snapshot);
        return snapshot;
    }

    /// <summary>If the context was empty, a repeated run loads all that it needs again.</summary>
    public void Retake()
    {
        _entities = _entities is null or [] ? _entities : Capture(_db);
        _restorePublishes = ContextState.Of(_db).Publishes?.Capture();
    }

    /// <summary>Forgets all other entities, and undoes the changes to these.</summary>
    public void Restore()
    {
        _db.ChangeTracker.Clear();
        _restorePublishes?.Invoke();

        // An entity that is tracked again finds the others through its navigations and keys, so all
        // of them get their values first.
        var tracker = _db.GetService<IStateManager>();
        var entries = Array.ConvertAll(_entities!, entity => entity.ResetIn(tracker));
        foreach (var (entity, entry) in _entities!.Zip(entries))
        {
            entity.Track(entry);
        }
    }

    public void Dispose()
    {
        _entities = null;
        ContextState.Of(_db).Snapshots.Remove(this);
    }

    /// <summary>Join entities come first, because EF Core would otherwise create them.</summary>
    private static Tracked[] Capture(DbContext db) =>
    [
        .. from entry in db.ChangeTracker.Entries().ToList()
           orderby entry.Metadata.GetForeignKeys()
               .Any(key => key.GetReferencingSkipNavigations().Any()) descending
           select new Tracked(entry),
    ];

    private sealed class Tracked(EntityEntry entry)
    {
        private readonly object _entity = entry.Entity;
        private readonly IEntityType _type = entry.Metadata;
        private readonly PropertyValues _current = CopyOf(entry.CurrentValues);
        private readonly PropertyValues? _original =
            entry.State is EntityState.Modified or EntityState.Deleted
                ? entry.OriginalValues.Clone()
                : null;

        private readonly (IProperty Property, object? Value)[] _temporary =
        [
            .. entry.Properties.Where(p => p.IsTemporary).Select(p => (p.Metadata, p.CurrentValue)),
        ];

        private readonly IProperty[] _unmodified =
            [.. entry.Properties.Where(p => !p.IsModified).Select(p => p.Metadata)];

        private readonly (INavigationBase Navigation, object? Value, bool IsLoaded)[] _navigations =
        [
            .. entry.Navigations.Select(navigation => (
                navigation.Metadata,
                navigation.Metadata.IsCollection
                    ? ItemsOf(navigation.CurrentValue)
                    : navigation.CurrentValue,
                navigation.IsLoaded)),
        ];

        public EntityState State { get; } = entry.State;

        public EntityEntry ResetIn(IStateManager tracker)
        {
            var inner = tracker.GetOrCreateEntry(_entity, _type);
            var reset = inner.ToEntityEntry();
            reset.CurrentValues.SetValues(CopyOf(_current));
            foreach (var (property, value) in _temporary)
            {
                reset.CurrentValues[property] = property.Sentinel;
                inner.SetTemporaryValue(property, value);
            }

            foreach (var (navigation, value, _) in _navigations)
            {
                var present = reset.Navigation(navigation);
                if (navigation.IsCollection)
                {
                    var (items, now) = ((object[])value!, ItemsOf(present.CurrentValue));
                    var accessor = navigation.GetCollectionAccessor()!;
                    if (!now.SequenceEqual(items, ReferenceEqualityComparer.Instance))
                    {
                        Array.ForEach(now, item => accessor.Remove(_entity, item));
                        Array.ForEach(items, item => accessor.AddStandalone(
                            accessor.GetOrCreate(_entity, false), item));
                    }
                }
                else if (present.CurrentValue != value)
                {
                    present.CurrentValue = value;
                }
            }

            return reset;
        }

        public void Track(EntityEntry reset)
        {
            reset.State = State;
            if (_original is not null)
            {
                reset.OriginalValues.SetValues(_original);
            }

            foreach (var property in State == EntityState.Modified ? _unmodified : [])
            {
                reset.Property(property).IsModified = false;
            }

            foreach (var (navigation, _, _) in _navigations.Where(each => each.IsLoaded))
            {
                reset.Navigation(navigation).IsLoaded = true;
            }
        }

        private static object[] ItemsOf(object? collection) =>
            [.. (collection as IEnumerable)?.Cast<object>() ?? []];

        /// <summary>A value such as a list can be changed in place.</summary>
        private static PropertyValues CopyOf(PropertyValues values)
        {
            var copy = values.Clone();
            foreach (var property in copy.Properties.Where(p => !p.ClrType.IsValueType))
            {
                copy[property] = property.GetValueComparer().Snapshot(copy[property]);
            }

            return copy;
        }
    }
}
