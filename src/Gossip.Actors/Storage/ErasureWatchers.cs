using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// Tells readers that keep an index where entries were erased. Unlike events, these notices are
/// never dropped: those of one log are merged into one range of slots.
/// </summary>
internal sealed class ErasureWatchers
{
    private readonly Pulse _erased = new();
    private ImmutableList<Watcher> _watchers = [];

    /// <summary>Completes at the next erasure in any topic.</summary>
    public Task Next => _erased.Next;

    /// <param name="topic">The topic to watch.</param>
    /// <param name="wake">Called when a notice is waiting, once until it is taken.</param>
    public Watcher Watch(TopicName topic, Action wake)
    {
        var watcher = new Watcher(this, topic, wake);
        ImmutableInterlocked.Update(ref _watchers, all => all.Add(watcher));
        return watcher;
    }

    public void Tell(NodeEvent.Erased erased)
    {
        foreach (var watcher in Volatile.Read(ref _watchers).Where(w => w.Topic == erased.Topic))
        {
            watcher.Add(erased.Dot);
        }

        _erased.Beat();
    }

    /// <summary>The notices that one reader has not taken yet.</summary>
    internal sealed class Watcher(ErasureWatchers owner, TopicName topic, Action wake) : IDisposable
    {
        private readonly Lock _gate = new();
        private readonly Dictionary<LogId, SeqRange> _erased = [];

        public TopicName Topic => topic;

        public void Add(Dot dot)
        {
            var (log, seq) = dot;
            lock (_gate)
            {
                var isFirst = _erased.Count == 0;
                _erased[log] = _erased.TryGetValue(log, out var slots)
                    ? new(Math.Min(slots.First, seq), Math.Max(slots.Last, seq))
                    : new(seq, seq);
                if (isFirst)
                {
                    wake();
                }
            }
        }

        public (LogId Log, SeqRange Slots)[] Take()
        {
            lock (_gate)
            {
                (LogId, SeqRange)[] taken = [.. _erased.Select(log => (log.Key, log.Value))];
                _erased.Clear();
                return taken;
            }
        }

        public void Dispose() =>
            ImmutableInterlocked.Update(ref owner._watchers, all => all.Remove(this));
    }
}
