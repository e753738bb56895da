using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Detects forks, and closes logs. A header or proof that does not fit what is held is compared
/// with the stored headers around it; two signed claims on one slot close the log there.
/// </summary>
internal sealed class ForkDetector(TopicState topic, EntryValidator rules, LocalLogs own)
{
    /// <summary>
    /// Looks up a header that is a duplicate, contradicts what is held, or comes after the end. If
    /// it is of our own log and beyond what we hold, this store is old whatever the proof will be:
    /// nothing more may be written in that log.
    /// </summary>
    public void Suspect(SignedHeader header, Link from, Outbox outbox)
    {
        var (log, seq) = (header.Header.Log, header.Header.Seq);
        if (own.IsOurs(log)
            && topic.Logs.TryGetValue(log, out var state)
            && seq > state.Holdings.Head
            && rules.IsSigned(header))
        {
            own.Renounce(outbox);
        }

        var end = topic.EndOf(log);
        if (seq > end)
        {
            // It claims only slots at and after the closure, so it cannot lower it.
            outbox.Refuse(RefusalCode.PastClosure,
                $"{header.Header.Dot}: the log is closed at slot {end}");
            return;
        }

        Look(log, new LookupReason.OfHeader(header.Detached(), from), outbox);
    }

    public void Examine(ClosureProof proof, Outbox outbox)
    {
        if (proof.Slot is not { } slot)
        {
            outbox.Refuse(RefusalCode.ProofInvalid,
                "the two headers of a fork proof do not conflict");
            return;
        }

        var log = proof.First.Header.Log;
        if (topic.EndOf(log) <= slot)
        {
            return;
        }

        if (!rules.IsProven(proof))
        {
            outbox.Refuse(RefusalCode.ProofInvalid,
                $"{log}: the fork proof belongs elsewhere, or is not signed by the log's author");
            return;
        }

        Look(log, new LookupReason.OfProof(proof.Detached()), outbox);
    }

    /// <summary>Judges a suspect by the stored headers: duplicate, fork, or neither.</summary>
    public void Conclude(Signal.HeadersLookedUp found, PullScheduler pulls, Outbox outbox)
    {
        if (found.LookupReason is LookupReason.OfHeader(var suspect, var from)
            && found.Headers.Any(h => h.Id == suspect.Id))
        {
            outbox.Count(Counter.EntriesDuplicate);
            pulls.Agree(from, found.Log, suspect.Header.Seq);
        }
        else if (IsStale(found))
        {
            Look(found.Log, found.LookupReason, outbox);
        }
        else if (ClosureBy(found, outbox) is var (closure, idBefore))
        {
            topic.Next.Proofs.Add(closure.Proof);
            Close(closure, idBefore, outbox);
        }
    }

    /// <summary>
    /// Closes a log; <paramref name="idBefore"/> is the id just before. If it was ours, we go on in
    /// a new one.
    /// </summary>
    public void Close(LogClosure closure, EntryId? idBefore, Outbox outbox)
    {
        topic.Close(closure, idBefore, outbox);
        if (own.IsOurs(closure.Log))
        {
            own.Renounce(outbox);
        }
    }

    /// <summary>A lower closure, and the id just before it; null when nothing is proven.</summary>
    private (LogClosure Closure, EntryId? IdBefore)? ClosureBy(
        Signal.HeadersLookedUp found, Outbox outbox)
    {
        var lowest = Candidates(found, outbox)
            .Where(p => p.Slot is not null)
            .MinBy(p => (p.Slot, FirstSeq(p), p.First.Id, p.Second.Id));
        if (lowest?.Slot is not { } slot || slot >= topic.EndOf(found.Log))
        {
            return null;
        }

        var headers = found.Headers.Append(lowest.First).Append(lowest.Second).ToArray();
        var idBefore = headers.FirstOrDefault(h => h.Header.Seq == slot - 1)?.Id
            ?? headers.FirstOrDefault(h => h.Header.Seq == slot)?.Header.Prev;
        return (new(slot, lowest), idBefore);
    }

    private ImmutableArray<ClosureProof> Candidates(Signal.HeadersLookedUp found, Outbox outbox)
    {
        switch (found.LookupReason)
        {
            case LookupReason.OfProof(var proof):
                // Held headers may contradict either half of the proof, one slot lower.
                return [proof, .. Pairs(found.Headers, proof.First),
                    .. Pairs(found.Headers, proof.Second)];
            case LookupReason.OfHeader(var suspect, _) when rules.IsSigned(suspect):
                var proofs = Pairs(found.Headers, suspect);
                return topic.Logs.GetValueOrDefault(found.Log)?.Closure is { } closure
                    ? [.. proofs, .. Pairs([closure.Proof.First, closure.Proof.Second], suspect)]
                    : proofs;
            case LookupReason.OfHeader(var suspect, var from):
                outbox.NotSigned(from, suspect.Header);
                outbox.Refuse(
                    RefusalCode.SignatureWrong,
                    $"{suspect.Header.Dot}: not signed by its author");
                return [];
            default:
                return [];
        }
    }

    private void Look(LogId log, LookupReason reason, Outbox outbox) =>
        topic.LookUp(log, SlotsAround(reason), reason, outbox);

    /// <summary>
    /// Whether the log grew there while the store was read, so that headers are missing.
    /// </summary>
    private bool IsStale(Signal.HeadersLookedUp found)
    {
        if (!topic.Logs.TryGetValue(found.Log, out var state))
        {
            return false;
        }

        var slots = SlotsAround(found.LookupReason);
        var held = state.Held.Within(slots.First, slots.Last);
        return !held.Except(IntervalSet.Of(
            found.Headers.Select(h => new SeqRange(h.Header.Seq, h.Header.Seq)))).IsEmpty;
    }

    /// <summary>
    /// Slots whose headers may contradict this one, and the slot before, for its id.
    /// </summary>
    private static SeqRange SlotsAround(LookupReason lookupReason)
    {
        var (first, last) = lookupReason switch
        {
            LookupReason.OfHeader(var header, _) => (header.Header.Seq - 2, header.Header.Seq + 1),
            LookupReason.OfProof({ Slot: { } slot } proof) =>
                (Math.Min(slot, FirstSeq(proof)) - 1, slot + 1),
            _ => throw new InvariantException($"{lookupReason} is not about a fork"),
        };
        return new(Math.Max(1, first), Math.Min(last, Dot.SeqMax));
    }

    /// <summary>
    /// The lowest slot with a header in the proof. That header names the id before it, so a later
    /// contradiction closes the log one slot lower, in every order of arrival.
    /// </summary>
    private static long FirstSeq(ClosureProof proof) =>
        Math.Min(proof.First.Header.Seq, proof.Second.Header.Seq);

    private static ImmutableArray<ClosureProof> Pairs(
        ImmutableArray<SignedHeader> held, SignedHeader suspect) =>
        [.. held.Select(h => new ClosureProof(h, suspect))];
}
