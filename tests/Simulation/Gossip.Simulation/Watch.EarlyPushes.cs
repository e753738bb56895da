using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Simulation;

/// <content>The entries that their author may push before they are durable.</content>
internal sealed partial class Watch
{
    private readonly HashSet<Hash> _earlyPayloads = [];
    private readonly Dictionary<EntryId, EarlyEntry> _earlyEntries = [];
    private long _falseRollbacks;

    internal void AllowEarlyPush(Payload[] payloads) =>
        _earlyPayloads.UnionWith(payloads.Select(payload => Hash.OfBytes(payload.Data.Span)));

    internal bool MayPushEarly(TopicCommit commit) => commit.Entries is [var entry]
        && _earlyEntries.GetValueOrDefault(entry.Id)?.Commit.Entries == commit.Entries;

    internal void LostInCrash(TopicCommit commit)
    {
        if (MayPushEarly(commit))
        {
            _earlyEntries[commit.Entries[0].Id].IsLostInCrash = true;
        }
    }

    internal void MeasureEarlyPushes(SortedDictionary<string, double> figures)
    {
        var pushed = _earlyEntries.Values.Where(early => early.IsPushed).ToList();
        var lost = pushed.FindAll(early => early is { IsDurable: false, IsAtPeer: true });
        figures["early_pushes"] = pushed.Count;
        figures["only_at_peers_after_crash"] = lost.Count(early => early.IsLostInCrash);
        figures["only_at_peers_after_failure"] = lost.Count(early => !early.IsLostInCrash);
        figures["returned_to_author"] = lost.Count(early => early.HasReturned);
        figures["false_rollback_reports"] = _falseRollbacks;
    }

    /// <summary>The mark is not checked here, so that its absence shows as a fork.</summary>
    private void NoteIfEarlyPushIsAllowed(SimulatedNode node, TopicCommit commit)
    {
        if (commit.Entries is [{ Header: { IsPolicy: false, Erases: false } } entry]
            && entry.Header.Log.Author == node.Did && !_authored.Contains(entry.Id)
            && EntryFormat.DecodePayloads(entry.PayloadList)
                .All(payload => _earlyPayloads.Contains(Hash.OfBytes(payload.Data.Span))))
        {
            _earlyEntries[entry.Id] = new(node.Number, commit);
        }
    }

    /// <summary>From its push on, the entry has used its number, even if its commit is lost.
    /// </summary>
    private bool TryPushEarly(SimulatedNode node, Entry entry)
    {
        if (!_earlyEntries.TryGetValue(entry.Id, out var early) || early.Author != node.Number)
        {
            return false;
        }

        early.IsPushed = true;
        _authored.Add(entry.Id);
        UseNumber(node.Number, early.Commit.Topic, entry);
        Causes.RecordEarly(node.Number, early.Commit);
        return true;
    }

    private void FollowEarlyPush(int node, TopicCommit commit, Entry entry)
    {
        if (_earlyEntries.TryGetValue(entry.Id, out var early))
        {
            var isFirstCommit = early.Commit.Entries == commit.Entries;
            early.IsDurable |= isFirstCommit;
            early.IsAtPeer |= node != early.Author;
            early.HasReturned |= node == early.Author && !isFirstCommit;
        }
    }

    private sealed class EarlyEntry(int author, TopicCommit commit)
    {
        public int Author => author;

        /// <summary>The commit in which the author wrote the entry.</summary>
        public TopicCommit Commit => commit;

        public bool IsPushed { get; set; }

        public bool IsDurable { get; set; }

        public bool IsLostInCrash { get; set; }

        public bool IsAtPeer { get; set; }

        public bool HasReturned { get; set; }
    }
}
