using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Decides what one commit erases. The slots in question are looked up before the commit is
/// written, while no other commit of the topic runs, so the decision sees all that is stored.
/// </summary>
internal sealed class ErasureCommit(
    TopicState topic,
    RecentErasures recent,
    PendingCommit pending,
    ImmutableArray<LogId> recounts,
    ImmutableArray<(LogId Log, Did By)> adopted,
    LocalAuthor author)
{
    /// <summary>The ends of the logs as of this commit; the next one may move them.</summary>
    private readonly Dictionary<LogId, long> _ends = pending.ErasureSlots.Select(dot => dot.Log)
        .Union(recounts).Union(adopted.Select(signer => signer.Log))
        .ToDictionary(log => log, topic.EndOf);

    private readonly List<(Entry Tombstone, Erasure? Replaced)> _recorded = [];
    private readonly List<(Entry Entry, Erasure Undone)> _restored = [];
    private readonly List<Erasure> _erased = [];
    private ImmutableArray<ErasureTally> _recounted = [];

    /// <summary>Whether the lookup led to anything that must be written.</summary>
    public bool HasChanges { get; private set; }

    /// <inheritdoc cref="TopicCommit.Restored"/>
    public IReadOnlyList<Entry> Restored => [.. _restored.Select(change => change.Entry)];

    public Effect.LookUpErasures Lookup => new(
        topic.Id,
        [.. pending.ErasureSlots.OrderBy(dot => (dot.Log, dot.Seq))],
        [.. recounts.Select(log => (log, _ends[log]))],
        adopted);

    /// <summary>Returns the commit with its erasures.</summary>
    public TopicCommit Complete(
        TopicCommit commit,
        Signal.ErasuresLookedUp found,
        EntryValidator rules,
        ForkDetector forks,
        Outbox outbox)
    {
        _recounted = found.Recounted;
        var arriving = pending.Entries.Index().ToDictionary(e => e.Item.Dot, e => e.Index);
        var offered = pending.Tombstones.ToLookup(offer => offer.Tombstone.Dot);
        var signedAgain = found.Adopted.ToLookup(old => old.Dot, old => old with
        {
            PayloadList = Erasure.Sign(old.Dot, old.Id, author).ToForm(),
        });
        foreach (var slot in found.Slots)
        {
            var entry = arriving.TryGetValue(slot.Dot, out var at) ? pending.Entries[at] : null;
            var held = entry?.Id ?? slot.Held;
            foreach (var (from, other) in offered[slot.Dot]
                .Where(offer => held is not null && offer.Tombstone.Id != held))
            {
                forks.Suspect(other.SignedHeader, from, outbox);
            }

            var tombstones = offered[slot.Dot].Select(offer => offer.Tombstone)
                .Concat(signedAgain[slot.Dot]);
            var recorded = _recorded.Count;
            var erasure = Decide(slot, entry, tombstones, rules);
            Invariant.Holds(
                erasure is null || (erasure.Entry == held && topic.Policy.Allows(erasure)),
                $"{slot.Dot} was erased without permission, or in place of another entry");
            if (erasure is not null && entry is not null)
            {
                pending.Entries[at] = erasure.ApplyTo(entry);
            }
            else if (erasure is null && _recorded.Count == recorded
                && slot is { Recorded: { } undone, HasPayloads: false } && undone.Entry == slot.Held
                && pending.Recovered.TryGetValue(undone.Entry, out var whole))
            {
                Invariant.Holds(
                    entry is not null || !topic.Policy.Allows(undone),
                    $"{slot.Dot} was restored although its erasure counts");
                _restored.Add((topic.Erasures.Apply(whole), undone));
            }
        }

        var evicted = recent.Evict(topic.Next.ErasureSlots.Contains);
        if (evicted.Count(statement => !statement.IsApplied) is > 0 and var dropped)
        {
            outbox.Refuse(
                RefusalCode.QueueFull,
                $"More than {RecentErasures.Max} erasures waited for their entry or their "
                + $"permission. The oldest {dropped} were dropped; anti-entropy fetches the valid "
                + "ones again.");
        }

        HasChanges = _recorded.Count + _erased.Count + _restored.Count + evicted.Length > 0;
        return commit with
        {
            Entries = [.. pending.Entries],
            Erased = [.. _erased.Where(erasure => !erasure.IsPartial)],
            PartlyErased = [.. _erased.Where(erasure => erasure.IsPartial)],
            Restored = [.. Restored],
            Tombstones = [.. _recorded.Select(change => change.Tombstone)],
            ErasuresDropped = [.. evicted.Select(statement => statement.Erasure)],
        };
    }

    /// <summary>Updates the fingerprints, once the commit is durable.</summary>
    public void Count(ErasureTallies tallies)
    {
        var recounted = _recounted.ToLookup(tally => tally.Log);
        foreach (var log in recounts)
        {
            tallies.Replace(log, _ends[log], recounted[log]);
        }

        foreach (var log in _recorded.GroupBy(
            change => change.Tombstone.Dot.Log,
            change => (Erasure.Of(change.Tombstone)!, change.Replaced)))
        {
            tallies.Add(log.Key, _ends[log.Key], log);
        }

        _restored.ForEach(change => tallies.Remove(change.Undone));
    }

    /// <summary>Returns the erasure that applies to the entry in the slot; null if none.</summary>
    /// <param name="slot">What is stored in the slot.</param>
    /// <param name="arriving">The entry that this commit adds to it, if any.</param>
    /// <param name="offered">Tombstones from peers, and those that this node signed again.</param>
    /// <param name="rules">Checks a stored header, which may be damaged.</param>
    private Erasure? Decide(
        ErasureSlot slot, Entry? arriving, IEnumerable<Entry> offered, EntryValidator rules)
    {
        var (held, header) = (arriving?.Id ?? slot.Held, arriving?.SignedHeader ?? slot.Header);
        var statements = recent.At(slot.Dot);
        List<(Erasure Erasure, SignedHeader? Header)> candidates =
        [
            .. offered.Select(tombstone => (Erasure.Of(tombstone)!, tombstone.SignedHeader)),
            .. statements.Select(statement => statement.Erasure)
                .Where(e => e.Entry == held && topic.Policy.Allows(e))
                .Where(e => header is null || e.Fits(header.Header))
                .Select(erasure => (erasure, header)),
        ];
        if (arriving is not null && Erasure.Of(arriving) is { } form)
        {
            candidates.Add((form, header));
        }

        // An entry without messages must keep the tombstone by which it may get them back.
        var isEmpty = arriving?.IsErased ?? !slot.HasPayloads;
        candidates.RemoveAll(c => c.Erasure.IsPartial && c.Erasure.Entry == held && isEmpty);
        MergeParts(candidates, slot.Recorded);
        candidates.Sort((one, other) => Compare(one.Erasure, other.Erasure));
        var (best, proof) = candidates
            .TakeWhile(c => slot.Recorded is null || Compare(c.Erasure, slot.Recorded) < 0)
            .FirstOrDefault(c => c.Header is not null
                && (!ReferenceEquals(c.Header, slot.Header) || rules.IsSigned(c.Header)));
        if (proof is not null)
        {
            _recorded.Add((new(proof.Detached(), best.ToForm()), slot.Recorded));
        }

        var recorded = proof is null ? slot.Recorded : best;
        var before = slot.Recorded is { } old && topic.Policy.Allows(old) ? old.Extent : 0;
        var counted = recorded is not null && topic.Policy.Allows(recorded) ? recorded : null;
        foreach (var statement in statements)
        {
            statement.IsApplied = statement.Erasure.Entry == counted?.Entry;
        }

        var applied = counted?.Entry == held
            ? counted
            : candidates.Select(c => c.Erasure)
                .FirstOrDefault(e => e.Entry == held && topic.Policy.Allows(e));

        // An entry still has payloads after a partial erasure, so that is applied only when new.
        var erases = slot.HasPayloads && applied is not null && (!applied.IsPartial
            || proof is not null || pending.Erasures.Exists(added => added.Dot == slot.Dot));
        if (applied is not null && slot.Held is not null && (erases || proof is not null))
        {
            _erased.Add(applied);
        }

        if ((erases ? applied
            : counted?.Extent != before ? counted
            : null) is { } news)
        {
            pending.Erased.Add(news);
        }

        return applied;
    }

    /// <summary>Replaces each partial erasure with the sum of all that concern its entry.</summary>
    private static void MergeParts(
        List<(Erasure Erasure, SignedHeader? Header)> candidates, Erasure? recorded)
    {
        var sums = candidates.Select(candidate => candidate.Erasure).Prepend(recorded)
            .OfType<Erasure>().Where(erasure => erasure.IsPartial)
            .GroupBy(erasure => erasure.Entry)
            .ToDictionary(entry => entry.Key, entry => entry.Aggregate((sum, e) => sum.With(e)));
        for (var i = 0; i < candidates.Count; i++)
        {
            if (candidates[i] is ({ IsPartial: true } erasure, var header))
            {
                candidates[i] = (sums[erasure.Entry], header);
            }
        }
    }

    /// <summary>
    /// Orders the erasures of one slot, so that all nodes keep the same one: a permitted one comes
    /// first, then the lower entry id (two ids are a fork), then the one that erases more, then one
    /// that no revocation can void, then the lower form.
    /// </summary>
    private int Compare(Erasure one, Erasure other) =>
        RankOf(one).CompareTo(RankOf(other)) is not 0 and var order ? order
        : one.IsPartial ? other.Indexes.Count - one.Indexes.Count
        : Erasure.IsLower(one, other) ? -1
        : Erasure.IsLower(other, one) ? 1
        : 0;

    private (bool, EntryId, bool, bool) RankOf(Erasure erasure) => (
        !topic.Policy.Allows(erasure), erasure.Entry, erasure.IsPartial,
        !topic.Policy.IsFinal(erasure));
}
