using Rank = (System.TimeSpan DueAt, long Position, int Index, ulong Key);

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// The messages that a bucket has set aside, in one line for each key, so that the other keys can
/// pass. They are all older than the messages of their key that are still in the bucket's queue.
/// </summary>
internal sealed class WaitingKeys
{
    private readonly Dictionary<ulong, Line> _lines = [];

    /// <summary>The lines that have nothing given out, and begin with a retry.</summary>
    private readonly SortedSet<Rank> _retries = [];

    /// <summary>The other lines that have nothing given out.</summary>
    private readonly SortedSet<Rank> _others = [];

    /// <summary>The number of messages.</summary>
    public int Count { get; private set; }

    /// <summary>The retry that is due first.</summary>
    public QueuedMessage? NextRetry { get; private set; }

    /// <summary>The oldest message that no longer waits for an earlier one of its key.</summary>
    public QueuedMessage? NextOther { get; private set; }

    /// <summary>The first message of each key.</summary>
    public IEnumerable<QueuedMessage> Heads => _lines.Values.Select(line => line.First);

    public IEnumerable<QueuedMessage> Messages => _lines.Values.SelectMany(line => line.Messages);

    public bool Has(ulong key) => Count > 0 && _lines.ContainsKey(key);

    public void Add(QueuedMessage message)
    {
        if (!_lines.TryGetValue(message.Key, out var line))
        {
            _lines[message.Key] = line = new(message.Key);
        }

        Invariant.Holds(
            line.Messages.Last is not { } last || last.Value.Order.CompareTo(message.Order) < 0,
            "the messages of a key wait in their order");
        line.Messages.AddLast(message);
        line.Leases += message.Batch is null ? 0 : 1;
        message.Line = line;
        Count++;
        Sort(line);
    }

    public void Remove(QueuedMessage message)
    {
        message.Line!.Messages.Remove(message);
        Count--;
        Sort(message.Line);
    }

    /// <summary>Must follow every change of a line's leases, or of its first message.</summary>
    public void Sort(Line line)
    {
        Invariant.Holds(
            line.Leases >= 0 && line.Leases <= line.Messages.Count,
            "a key counts its running messages");
        if (line.Listed is var (set, old))
        {
            set.Remove(old);
            line.Listed = null;
        }

        if (line.Messages.Count == 0)
        {
            _lines.Remove(line.Key);
        }
        else if (line.Leases == 0)
        {
            var first = line.First;
            set = first.IsRetry ? _retries : _others;
            Rank rank = (first.DueAt, first.Entry.Position, first.Index, line.Key);
            set.Add(rank);
            line.Listed = (set, rank);
        }

        NextRetry = _retries.Count == 0 ? null : _lines[_retries.Min.Key].First;
        NextOther = _others.Count == 0 ? null : _lines[_others.Min.Key].First;
    }

    /// <summary>The unfinished messages of one key, the oldest first.</summary>
    internal sealed class Line(ulong key)
    {
        public ulong Key => key;

        public LinkedList<QueuedMessage> Messages { get; } = [];

        public QueuedMessage First => Messages.First!.Value;

        /// <summary>The number of its messages that are given out.</summary>
        public int Leases { get; set; }

        public (SortedSet<Rank> Set, Rank Rank)? Listed { get; set; }
    }
}
