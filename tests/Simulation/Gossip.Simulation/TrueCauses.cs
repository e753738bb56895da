using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Simulation;

/// <summary>
/// Records what the author of each entry had delivered when it wrote. It reads the commits of the
/// author's disk and not the entry's clock, so it also knows what the clock leaves out.
/// </summary>
internal sealed class TrueCauses
{
    private readonly Dictionary<(int Node, TopicId Topic), Past> _present = [];
    private readonly Dictionary<EntryId, Past> _pasts = [];

    /// <summary>The last entry of each log that the author had delivered.</summary>
    public IEnumerable<CausalDependency> Of(Entry entry) =>
        _pasts.TryGetValue(entry.Id, out var past)
        && entry.Header.Clock.Length < ProtocolLimits.ClockComponentsMax
            ? past.Heads.Values.Where(head => head.Log != entry.Dot.Log && !past.IsRemnant(head))
            : [];

    /// <summary>The entries that the author delivered after a cause, and may rely on.</summary>
    public IEnumerable<CausalDependency> Between(CausalDependency cause, Entry entry) =>
        _pasts[entry.Id].NewestFirst.TakeWhile(delivered => delivered != cause);

    /// <summary>Follows a commit, in which the node has written the given entries.</summary>
    public void Record(int node, TopicCommit commit, EntryId[] written, Func<Dot, EntryId> idAt)
    {
        var past = PastOf(node, commit);
        foreach (var (dot, _) in commit.Placements)
        {
            var id = idAt(dot);
            if (written.Contains(id))
            {
                _pasts[id] = past;
            }

            past = past.With(new CausalDependency(dot.Log, dot.Seq, id.Hash.Prefix));
        }

        _present[(node, commit.Topic)] = past;
    }

    /// <summary>Records the causes of the only entry of a commit that may never end.</summary>
    public void RecordEarly(int node, TopicCommit commit) =>
        _pasts[commit.Entries.Single().Id] = PastOf(node, commit);

    public void Forget(int node) =>
        _present.Keys.Where(key => key.Node == node).ToList().ForEach(key => _present.Remove(key));

    private Past PastOf(int node, TopicCommit commit) => commit.Logs.Aggregate(
        _present.GetValueOrDefault((node, commit.Topic), Past.Empty),
        (before, log) => before.With(log));

    private sealed record Past(
        ImmutableSortedDictionary<LogId, CausalDependency> Heads,
        ImmutableStack<CausalDependency> NewestFirst,
        ImmutableDictionary<LogId, IntervalSet> Lost)
    {
        public static readonly Past Empty =
            new(ImmutableSortedDictionary<LogId, CausalDependency>.Empty, [], []);

        /// <summary>A node that has lost entries presumes that they named such an entry.</summary>
        public bool IsRemnant(CausalDependency head) =>
            !Lost.IsEmpty && (head.Seq == 1 || LostOf(head.Log).Contains(head.Seq - 1));

        public Past With(CausalDependency delivered) =>
            delivered.Seq < Heads.GetValueOrDefault(delivered.Log).Seq
                ? this
                : new(Heads.SetItem(delivered.Log, delivered), NewestFirst.Push(delivered), Lost);

        /// <summary>Adds the lost slots of a log, and removes what its closure withdraws.</summary>
        public Past With(LogRecord log)
        {
            var past = log.Lost.IsEmpty
                ? this
                : this with { Lost = Lost.SetItem(log.Log, LostOf(log.Log).Union(log.Lost)) };
            if (!(Heads.GetValueOrDefault(log.Log).Seq >= log.ClosedAt))
            {
                return past;
            }

            return past with
            {
                Heads = log.DeliveredId == EntryId.None || log.Delivered == 0
                    ? Heads.Remove(log.Log)
                    : Heads.SetItem(
                        log.Log, new(log.Log, log.Delivered, log.DeliveredId.Hash.Prefix)),
                NewestFirst = ImmutableStack.CreateRange(NewestFirst.Reverse()
                    .Where(entry => entry.Log != log.Log || entry.Seq < log.ClosedAt)),
            };
        }

        private IntervalSet LostOf(LogId log) => Lost.GetValueOrDefault(log, IntervalSet.Empty);
    }
}
