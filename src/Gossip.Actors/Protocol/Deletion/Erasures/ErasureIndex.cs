using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// The erasures of a topic. The store keeps one tombstone for each erased slot, also after
/// retention has deleted the entry. A tombstone is the entry in its erased form, so its signed
/// header proves that the entry exists. This class collects the slots that the next commit has to
/// examine; <see cref="ErasureCommit"/> decides what changes in them.
/// </summary>
internal sealed class ErasureIndex
{
    private readonly TopicState _topic;
    private readonly RecentErasures _recent;
    private UInt128? _toldRoot;

    public ErasureIndex(TopicState topic, TopicRecord record)
    {
        _topic = topic;
        _recent = new(record.Erasures, IsForDeletedEntry);
        Tallies = new(topic, record.ErasureTallies);
        topic.Next.ErasureSlots.UnionWith(record.Erasures.Select(erasure => erasure.Dot));
    }

    public ErasureTallies Tallies { get; }

    /// <summary>
    /// Slots with a permitted statement but no tombstone, because the entry was deleted here.
    /// </summary>
    public IEnumerable<Dot> SlotsWithoutHeader => _recent.All
        .Where(statement => !statement.IsApplied && IsForDeletedEntry(statement.Erasure))
        .Select(statement => statement.Erasure.Dot)
        .Distinct();

    /// <summary>Takes the statements that this entry carries.</summary>
    public void Learn(Entry carrier, EntryValidator rules, Outbox outbox)
    {
        foreach (var erasure in Erasure.In(carrier))
        {
            if (_recent.At(erasure.Dot).Any(known => known.Erasure == erasure))
            {
                continue;
            }

            if (!rules.IsSigned(erasure))
            {
                outbox.Refuse(RefusalCode.SignatureWrong,
                    $"{erasure.Dot}: the erasure has no valid signature");
            }
            else
            {
                _recent.Add(erasure);
                _topic.Next.Erasures.Add(erasure);
                _topic.Next.ErasureSlots.Add(erasure.Dot);
            }
        }
    }

    /// <summary>
    /// Whether a tombstone would count here: its signer may erase, and the log has reached the slot
    /// and does not end before it.
    /// </summary>
    public bool Counts(Erasure erasure) =>
        _topic.Logs.TryGetValue(erasure.Dot.Log, out var log)
        && erasure.Dot.Seq <= log.Holdings.Last
        && erasure.Dot.Seq < log.End
        && _topic.Policy.Allows(erasure);

    /// <summary>Takes a verified tombstone from a peer.</summary>
    public void Take(Link from, Entry tombstone)
    {
        _topic.Next.Tombstones.Add((from, tombstone));
        _topic.Next.ErasureSlots.Add(tombstone.Dot);
    }

    /// <summary>The permitted statement that waits for this header; null if none does.</summary>
    public Erasure? WaitingFor(SignedHeader header) => _recent.At(header.Header.Dot)
        .Where(statement => !statement.IsApplied)
        .Select(statement => statement.Erasure)
        .FirstOrDefault(erasure => erasure.Entry == header.Id && Counts(erasure));

    /// <summary>Examines waiting statements that the policy or a key rotation now permits.
    /// </summary>
    public void Review() => _topic.Next.ErasureSlots.UnionWith(_recent.All
        .Where(statement => !statement.IsApplied && _topic.Policy.Allows(statement.Erasure))
        .Select(statement => statement.Erasure.Dot));

    /// <summary>Examines waiting statements whose entries another node has just stored.</summary>
    public void ReviewHeld(IReadOnlySet<LogId> logs)
    {
        foreach (var statement in logs.Count == 0 ? [] : _recent.Waiting)
        {
            var (log, seq) = statement.Erasure.Dot;
            if (logs.Contains(log) && _topic.Logs[log].Holds(seq))
            {
                statement.IsReviewed = true;
                _topic.Next.ErasureSlots.Add(statement.Erasure.Dot);
            }
        }
    }

    /// <summary>
    /// Returns the entry without the payloads that a recent statement erases, so that they are not
    /// passed on. Older erasures are applied by the commit.
    /// </summary>
    public Entry Apply(Entry entry)
    {
        var statements = _recent.At(entry.Dot);
        return statements.Count == 0 ? entry : statements.Select(statement => statement.Erasure)
            .Where(e => e.Entry == entry.Id && _topic.Policy.Allows(e) && e.Fits(entry.Header))
            .Aggregate(entry, (left, erasure) => left.IsErased ? left : erasure.ApplyTo(left));
    }

    /// <summary>The part of a commit that concerns erasures; null if it has none.</summary>
    public ErasureCommit? Prepare(PendingCommit next, LocalAuthor author)
    {
        foreach (var entry in next.Entries)
        {
            if (entry.IsErased || entry.IsPartlyErased || Tallies.MayCover(entry.Dot)
                || _recent.At(entry.Dot).Count > 0)
            {
                next.ErasureSlots.Add(entry.Dot);
            }
        }

        ImmutableArray<LogId> recounts =
            Tallies.IsEmpty ? [] : [.. next.Touched.Where(Tallies.NeedsRecount)];
        var adopted = AdoptedBy(next, author.Did);
        return next.ErasureSlots.Count + recounts.Length + adopted.Length == 0
            ? null
            : new(_topic, _recent, next, recounts, adopted, author);
    }

    /// <summary>Counts what a commit has stored, and tells <see cref="VersionVectors"/>.</summary>
    public void Conclude(PendingCommit stored, Outbox outbox)
    {
        stored.ErasureCommit?.Count(Tallies);
        if (stored.ChangesRights || stored.Policies.Count > 0)
        {
            Tallies.Review();
        }

        if (Tallies.Root != _toldRoot)
        {
            TellDurable(outbox);
        }
    }

    public void TellDurable(Outbox outbox)
    {
        if (!Tallies.IsEmpty)
        {
            _toldRoot = Tallies.Root;
            outbox.Tell(new Signal.ErasuresChanged(_topic.Id, Tallies.Root));
        }
    }

    /// <summary>
    /// The erasures that this node's own revocation voids. A statement has no slot, so no node can
    /// tell whether it lies before the cut. The cut is what the revoking node holds, so that node
    /// signs the erasures that it holds again, in the commit of the revocation.
    /// </summary>
    private ImmutableArray<(LogId Log, Did By)> AdoptedBy(PendingCommit next, Did self) =>
        next.BeforeOwnPolicy is not { } before
            ? []
            : [
                .. Tallies.Signers.Where(signer => !_topic.Policy.MayErase(signer.Log, signer.By)
                    && before.Owns(signer.By) && _topic.Policy.MayErase(signer.Log, self)),
            ];

    private bool IsForDeletedEntry(Erasure erasure) =>
        Counts(erasure) && !_topic.Logs[erasure.Dot.Log].Holds(erasure.Dot.Seq);
}
