using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// Remembers who sent which entries of late, and which were refused: the newest of each.
/// </summary>
/// <param name="max">Arrivals, and refusals, that are remembered.</param>
internal sealed class EntryHistory(int max)
{
    private readonly Lock _gate = new();
    private readonly Queue<ArrivedEntries> _arrived = new();
    private readonly Queue<(RefusedEntry Entry, RefusalCode Code, long At)> _refused = new();

    public void Note(ImmutableArray<ArrivedEntries> arrived)
    {
        lock (_gate)
        {
            foreach (var entries in arrived)
            {
                Add(_arrived, entries);
            }
        }
    }

    public void Note(RefusedEntry entry, RefusalCode code, long now)
    {
        lock (_gate)
        {
            Add(_refused, (entry, code, now));
        }
    }

    /// <summary>Who sent the entry last, and how; null if that is not remembered.</summary>
    public ArrivedEntries? ArrivalOf(Dot dot)
    {
        lock (_gate)
        {
            return _arrived
                .Where(a => a.Log == dot.Log && a.Slots.First <= dot.Seq && dot.Seq <= a.Slots.Last)
                .Select(a => (ArrivedEntries?)a)
                .LastOrDefault();
        }
    }

    /// <summary>The last refusal of the entry: by its id, or by its slot if that is unknown.
    /// </summary>
    public (RefusedEntry Entry, RefusalCode Code, long At)? RefusalOf(
        TopicId topic, EntryId? id, Dot? dot)
    {
        lock (_gate)
        {
            return _refused
                .Where(r => r.Entry.Topic == topic
                    && (id is { } known ? r.Entry.Id == known : r.Entry.Dot == dot))
                .Select(r => ((RefusedEntry, RefusalCode, long)?)r)
                .LastOrDefault();
        }
    }

    private void Add<T>(Queue<T> queue, T item)
    {
        if (queue.Count == max)
        {
            queue.Dequeue();
        }

        queue.Enqueue(item);
    }
}
