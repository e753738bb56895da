using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Fetches payloads back that an erasure destroyed which no longer counts, such as that of a
/// revoked successor. Each peer is asked once for each connection, outside any round, so rounds do
/// not wait for payloads that nobody has. A node that gets them back passes them on.
/// </summary>
internal sealed class PayloadRecovery(
    TopicState topic, EntryValidator rules, RepeatedRequests requests)
{
    /// <summary>The number of these requests, which no other pull reaches.</summary>
    public const long Request = ErasedHeaderSearch.Request - 1;

    /// <summary>Most bytes of pushed payloads in one commit; a new connection brings the rest.
    /// </summary>
    private const int PushedBytesMax = 16 * 1024 * 1024;

    private readonly SortedDictionary<Link, Search> _searches = [];

    public void Start(Link link, Outbox outbox)
    {
        if (_searches.TryAdd(link, new()))
        {
            _searches[link].Logs.UnionWith(topic.Erasures.Tallies.LogsWithVoid);
            Continue(link, outbox);
        }
    }

    public void Stop(Link link)
    {
        _searches.Remove(link);
        requests.Close(link, Request);
    }

    /// <summary>Called when a commit is durable.</summary>
    public void Resume(PendingCommit stored, Outbox outbox)
    {
        var voided = topic.Erasures.Tallies.TakeNewlyVoid();
        var restored = stored.ErasureCommit?.Restored ?? [];
        if (voided.Length + stored.Recovered.Count == 0)
        {
            return;
        }

        if (restored.Count > 0)
        {
            outbox.Add(new Effect.ReportRestored(
                topic.Id, topic.Name, [.. restored.Select(entry => entry.Id)]));
        }

        foreach (var (link, search) in _searches)
        {
            foreach (var message in Announcements.Of(topic.Id, restored, []))
            {
                outbox.Send(link, message with { IsRelayed = true });
            }

            search.Logs.UnionWith(voided);
            if (!search.IsBusy || ReferenceEquals(search.Awaited, stored))
            {
                Continue(link, outbox);
            }
        }
    }

    /// <summary>Asks for the held entries among the erasures that were just read.</summary>
    public void Take(Signal.ErasuresLoaded loaded, Outbox outbox)
    {
        if (_searches.GetValueOrDefault(loaded.Link) is not { Next: var (log, _) } search)
        {
            return;
        }

        var page = loaded.Erasures.Take(WireLimits.TombstonesMax).ToArray();
        search.Next = page is [.., var last] ? new(log, last.Dot.Seq + 1) : null;
        search.Asked = IntervalSet.Of(
            from erasure in page
            where !topic.Policy.Allows(erasure) && IsRecoverable(erasure.Dot)
            select new SeqRange(erasure.Dot.Seq, erasure.Dot.Seq));
        Ask(loaded.Link, search, outbox);
    }

    /// <summary>Takes the answer to a request.</summary>
    public void Take(Link link, ImmutableArray<Entry> entries, Outbox outbox)
    {
        if (_searches.GetValueOrDefault(link) is not { Asked.IsEmpty: false } search)
        {
            return;
        }

        Entry[] answer = [.. entries.Where(entry => entry.Dot.Log == search.Next!.Value.Log
            && search.Asked.Contains(entry.Dot.Seq))];
        if (answer.Length == 0 && !entries.IsEmpty)
        {
            // This answers an earlier request, which was sent twice.
            TakePushed(entries);
            return;
        }

        requests.Close(link, Request);

        // The page may have been full, so what follows its last entry is requested again.
        search.Asked = answer.Length == 0
            ? IntervalSet.Empty
            : search.Asked.Within(answer.Max(entry => entry.Dot.Seq) + 1, Dot.SeqMax);
        var isRecovered = false;
        foreach (var entry in answer)
        {
            isRecovered |= Recover(entry);
        }

        if (isRecovered)
        {
            search.Awaited = topic.Next;
        }
        else
        {
            Ask(link, search, outbox);
        }
    }

    /// <summary>Takes entries that a peer pushed.</summary>
    public void TakePushed(ImmutableArray<Entry> entries)
    {
        foreach (var entry in entries)
        {
            if (topic.Next.RecoveredBytes < PushedBytesMax)
            {
                Recover(entry);
            }
        }
    }

    /// <summary>
    /// The commit checks that the id is the erased one. The id does not cover the signature, and
    /// this copy is passed on, so the signature is checked here.
    /// </summary>
    private bool Recover(Entry entry)
    {
        if (entry.IsErased || !IsRecoverable(entry.Dot) || rules.RefusalOf(entry) is not null
            || !rules.IsSigned(entry)
            || (Erasure.Of(entry) is { } partial && !topic.Policy.Allows(partial)))
        {
            return false;
        }

        topic.Next.RecoveredBytes += topic.Next.Recovered.TryAdd(entry.Id, entry) ? entry.Size : 0;
        topic.Next.ErasureSlots.Add(entry.Dot);
        return true;
    }

    private bool IsRecoverable(Dot dot) => topic.Erasures.Tallies.HasVoid(dot.Log)
        && topic.Erasures.Tallies.MayCover(dot)
        && topic.Logs[dot.Log].Holds(dot.Seq);

    private void Ask(Link link, Search search, Outbox outbox)
    {
        if (search.Asked.IsEmpty)
        {
            Continue(link, outbox);
            return;
        }

        var wanted = WantedEntries.EntriesOf(search.Next!.Value.Log, search.Asked);
        requests.Send(link, new(topic.Id, Request, [wanted]), outbox);
    }

    private void Continue(Link link, Outbox outbox)
    {
        var search = _searches[link];
        search.Awaited = null;
        if (!search.Asked.IsEmpty)
        {
            Ask(link, search, outbox);
            return;
        }

        if (search.Next is not { Seq: <= Dot.SeqMax })
        {
            search.Next = search.Logs.Min is { } log && search.Logs.Remove(log)
                ? new(log, 1)
                : null;
        }

        if (search.Next is { } next)
        {
            outbox.Add(new Effect.LoadErasures(topic.Id, link, Request, next));
        }
    }

    /// <summary>How far one peer has been asked.</summary>
    private sealed class Search
    {
        public SortedSet<LogId> Logs { get; } = [];

        /// <summary>The slot after those that were read; null between logs.</summary>
        public Dot? Next { get; set; }

        public IntervalSet Asked { get; set; } = IntervalSet.Empty;

        /// <summary>The commit with the last answer, so that no peer outruns the disk.</summary>
        public PendingCommit? Awaited { get; set; }

        public bool IsBusy => Next is not null;
    }
}
