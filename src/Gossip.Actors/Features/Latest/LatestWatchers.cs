using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Notes for each watcher of a table which keys have changed. It keeps no values, so the memory for
/// a slow watcher is bounded by the keys. All members need the lock of the table.
/// </summary>
internal sealed class LatestWatchers : LatestTable.IObserver
{
    private readonly List<Watcher> _all = [];

    public void Add(Watcher watcher) => _all.Add(watcher);

    public void Remove(Watcher watcher) => _all.Remove(watcher);

    public void NoteForgotten(string key) => _all.ForEach(watcher => watcher.NoteForgotten(key));

    public void NoteChanged(string key, bool hadValue)
    {
        foreach (var watcher in _all)
        {
            watcher.NoteChanged(key, hadValue);
        }
    }

    internal sealed class Watcher(string prefix)
    {
        private readonly Pulse _wake = new();

        /// <summary>The changed keys, and whether each had a value before its first change.
        /// </summary>
        private Dictionary<string, bool> _changed = [];

        /// <summary>Completes at the first change after <see cref="DrainKeys"/>.</summary>
        public Task NextChange => _wake.Next;

        public IEnumerable<string> DrainKeys()
        {
            var keys = _changed.Keys;
            _changed = [];
            return keys;
        }

        public void NoteChanged(string key, bool hadValue)
        {
            if (key.StartsWith(prefix, StringComparison.Ordinal) && _changed.TryAdd(key, hadValue)
                && _changed.Count == 1)
            {
                _wake.Beat();
            }
        }

        public void NoteForgotten(string key)
        {
            if (_changed.TryGetValue(key, out var hadValue) && !hadValue)
            {
                _changed.Remove(key);
            }
        }
    }
}
