using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Judges each arriving entry: format, policy, closure, duplicates, contradictions, and the
/// signature last. Admitted entries wait in the next commit.
/// </summary>
internal sealed class EntryIngest(
    TopicState topic,
    EntryValidator rules,
    ForkDetector forks,
    Delivery delivery,
    LocalLogs own)
{
    private readonly AccessCheck _accessCheck = new(topic, rules);

    public void Take(
        Link link,
        ImmutableArray<Entry> entries,
        ImmutableArray<ClosureProof> proofs,
        int bytes,
        Outbox outbox)
    {
        foreach (var proof in proofs)
        {
            if (_accessCheck.Allows(LowerOf(proof), outbox))
            {
                forks.Examine(proof, outbox);
            }
        }

        var signed = rules.VerifyAhead(entries, IsExpected);
        var admitted = 0;
        for (var i = 0; i < entries.Length; i++)
        {
            admitted += Judge(link, entries[i], signed?[i], outbox) ? 1 : 0;
        }

        outbox.Count(Counter.EntriesReceived, admitted);
        if (admitted > 0)
        {
            // The credit comes back when they are stored: reading a link never outruns the disk.
            topic.Next.Credits.Add((link, bytes));
        }
        else
        {
            outbox.Add(new Effect.Credit(link, bytes));
        }
    }

    /// <summary>
    /// Takes what counts of an offer, and returns it; the policy is applied after each run.
    /// </summary>
    public List<Entry> Take(
        Link link, GossipMessage.PolicyOffer offer, Action followPolicy, Outbox outbox)
    {
        var accepted = new List<Entry>();
        foreach (var run in PolicyOffers.Accept(offer, topic, rules))
        {
            outbox.Count(
                Counter.EntriesReceived, run.Count(e => Judge(link, e, isSigned: true, outbox)));
            followPolicy();
            accepted.AddRange(run);
        }

        return accepted;
    }

    public void TakeHeaders(Link link, ImmutableArray<SignedHeader> headers, Outbox outbox)
    {
        foreach (var header in headers)
        {
            if (rules.RefusalOf(header) is var (code, detail))
            {
                outbox.Refuse(code, detail);
            }
            else if (_accessCheck.Allows(header.Header, outbox))
            {
                forks.Suspect(header, link, outbox);
            }
        }
    }

    /// <inheritdoc cref="LogTruncation.Expect"/>
    public LogId[] Expect(ImmutableArray<SignedHeader> headers) =>
        LogTruncation.Expect(topic, headers, rules);

    /// <summary>Adds an entry, admitted or our own, to its log and to the next commit.</summary>
    public void Hold(Entry arrived, Outbox outbox)
    {
        var entry = topic.Erasures.Apply(arrived);
        var header = entry.Header;
        var state = topic.LogOf(header.Log);
        var isLate = state.IsMissed(header.Seq);
        if (state.Lost.Contains(header.Seq))
        {
            topic.Next.Revised.Add(header.Log);
        }

        state.Add(header, entry.Id);
        topic.RecentEntryBytes = Math.Max(entry.Size, (topic.RecentEntryBytes ?? 0) * 7 / 8);
        topic.Next.Entries.Add(entry);
        topic.Next.Touched.Add(header.Log);
        if (header.IsPolicy || header.Statement is not null)
        {
            topic.Learn(entry);
        }

        if (isLate)
        {
            delivery.AddLate(entry.Dot);
        }

        if (!header.IsPolicy)
        {
            delivery.Headers.AddArrived(entry.SignedHeader);
            topic.Erasures.Learn(entry, rules, outbox);
        }

        if (header.IsEnd && header.Seq + 1 < state.End)
        {
            var proof = ClosureProof.OfEnd(entry.SignedHeader).Detached();
            forks.Close(new(header.Seq + 1, proof), entry.Id, outbox);
        }
    }

    /// <summary>Judges the entries again that waited for a change of the policy.</summary>
    public void Retry(Outbox outbox)
    {
        foreach (var (link, entry) in _accessCheck.TakeHeldBack())
        {
            outbox.Count(Counter.EntriesReceived, Judge(link, entry, null, outbox) ? 1 : 0);
        }
    }

    /// <summary>Gives slots to verified policy entries whose log has been reopened.</summary>
    public void Readmit(Entry[] entries, Outbox outbox) =>
        Array.ForEach(entries, entry => Admit(default, entry, isSigned: true, outbox));

    /// <summary>The other header may lie past the log's end, and still prove a fork before it.
    /// </summary>
    private static Header LowerOf(ClosureProof proof) =>
        (proof.Second.Header.Seq < proof.First.Header.Seq ? proof.Second : proof.First).Header;

    /// <summary>Whether judging it will most likely get as far as its signature.</summary>
    private bool IsExpected(Entry entry) =>
        topic.Logs.TryGetValue(entry.Header.Log, out var state)
        && entry.Header.Seq >= state.Floor && entry.Header.Seq < state.End
        && !state.Holds(entry.Header.Seq);

    private bool Judge(Link link, Entry entry, bool? isSigned, Outbox outbox)
    {
        outbox.Judged = new(topic.Id, entry.Id, entry.Dot, link);
        var isAdmitted = Admit(link, entry, isSigned, outbox);
        outbox.Judged = null;
        return isAdmitted;
    }

    private bool Admit(Link link, Entry entry, bool? isSigned, Outbox outbox)
    {
        if (rules.RefusalOf(entry) is var (code, detail))
        {
            outbox.Refuse(code, detail);
            return false;
        }

        var (header, id) = (entry.Header, entry.Id);
        if (topic.Name.IsInMemory && (header.Erases || Erasure.Of(entry) is not null))
        {
            outbox.Refuse(
                RefusalCode.HeaderMalformed, $"{header.Dot}: a memory topic has no erasures");
            return false;
        }

        if (!_accessCheck.Allows(header, outbox))
        {
            _accessCheck.HoldBack(link, entry);
            return _accessCheck.LearnLate(entry);
        }

        if (!_accessCheck.AllowsErasure(link, entry, outbox))
        {
            return false;
        }

        if (topic.Logs.TryGetValue(header.Log, out var state))
        {
            // Entries expire all the time in a memory topic, so a late copy is nothing unusual.
            if ((state.IdAt(header.Seq) == id && !state.Lost.Contains(header.Seq))
                || (topic.Name.IsInMemory && header.Seq < state.Floor))
            {
                outbox.Count(Counter.EntriesDuplicate);
                return false;
            }

            if (header.Seq < state.Floor)
            {
                outbox.Refuse(RefusalCode.BelowFloor,
                    $"{header.Dot}: this log is kept only from slot {state.Floor}");
                return false;
            }

            if (state.Holds(header.Seq) || header.Seq >= state.End || state.Contradicts(header, id))
            {
                forks.Suspect(entry.SignedHeader, link, outbox);
                return _accessCheck.LearnLate(entry);
            }
        }

        if (!(isSigned ?? rules.IsSigned(entry)))
        {
            outbox.Refuse(RefusalCode.SignatureWrong, $"{entry.Dot}: not signed by its author");
            outbox.NotSigned(link, header);
            return false;
        }

        if (own.MayBecomeOurs(header.Log))
        {
            // Our own entry, which we lack: this store is older than what we once told others.
            own.Renounce(outbox);
        }

        Invariant.Holds(!own.IsOurs(header.Log), $"{entry.Dot} came from a peer into our open log");
        own.Recover(entry);
        Hold(entry, outbox);
        return true;
    }
}
