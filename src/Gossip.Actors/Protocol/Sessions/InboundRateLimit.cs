using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Limits how much of a peer's messages is processed. Answers to our requests always pass; the rest
/// only within the peer's rates, before anything expensive is done with it.
/// </summary>
internal sealed class InboundRateLimit(Did peer, IPeerRateLimiter peerRateLimiter)
{
    private readonly Dictionary<TopicId, List<(long Request, long Items)>> _asked = [];

    /// <summary>Records a request that is sent. Only the newest of each topic are kept.</summary>
    public void Note(GossipMessage message)
    {
        if (message is GossipMessage.PullRequest(var topic, var request, var wants))
        {
            if (!_asked.TryGetValue(topic, out var asked))
            {
                _asked[topic] = asked = [];
            }

            asked.RemoveAll(earlier => earlier.Request == request);
            asked.Add((request, wants.Sum(ItemsOf)));
            if (asked.Count > PullPipeline.AnswerableMax)
            {
                asked.RemoveAt(0);
            }
        }
    }

    /// <summary>Returns the message, clipped to the limits; null when nothing is left.</summary>
    public GossipMessage? Admit(GossipMessage message, ClockReading now, Outbox outbox)
    {
        switch (message)
        {
            case GossipMessage.Announcement { Entries: [], Proofs: [] }:
                // It tells of a change in a shared store.
                return Take(LimitKind.PeerRows, 1, now, outbox) == 1 ? message : null;
            case GossipMessage.Announcement said:
                var (entries, proofs) = Cut(said.Entries, said.Proofs, now, outbox);
                return entries.IsEmpty && proofs.IsEmpty
                    ? null
                    : said with { Entries = entries, Proofs = proofs };
            case GossipMessage.PullResponse said when !IsAnswer(said):
                // More than was asked, or an answer to nothing: its topic refuses it.
                (entries, proofs) = Cut(said.Entries, said.Proofs, now, outbox);
                var headers = First(said.Headers, Verify(said.Headers.Length, now, outbox));
                return said with { Entries = entries, Headers = headers, Proofs = proofs };
            case GossipMessage.PolicyOffer said:
                entries = Cut(said.Entries, [], now, outbox).Entries;
                return entries.IsEmpty ? null : said with { Entries = entries };
            case GossipMessage.ReturnedEntries said:
                entries = Cut(said.Entries, [], now, outbox).Entries;
                return entries.IsEmpty ? null : said with { Entries = entries };
            case GossipMessage.ForkEvidence:
                return Verify(2, now, outbox) == 2 ? message : null;
            case GossipMessage.Heads { AwaitsHeads: true, Rows.IsEmpty: true }:
                return Take(LimitKind.PeerRows, 1, now, outbox) == 1 ? message : null;
            case GossipMessage.Heads said:
                var rows = First(
                    said.Rows, Take(LimitKind.PeerRows, said.Rows.Length, now, outbox));
                return rows.IsEmpty ? null : said with { Rows = rows };
            case GossipMessage.Choke said:
                var logs = First(
                    said.Logs, Take(LimitKind.PeerRows, said.Logs.Length, now, outbox));
                return logs.IsEmpty ? null : said with { Logs = logs };
            case GossipMessage.Unchoke said:
                logs = First(said.Logs, Take(LimitKind.PeerRows, said.Logs.Length, now, outbox));
                return logs.IsEmpty ? null : said with { Logs = logs };
            case GossipMessage.Graft or GossipMessage.Prune:
                return Take(LimitKind.PeerSubscriptions, 1, now, outbox) == 1 ? message : null;
            case GossipMessage.ErasureRequest or GossipMessage.ErasureResponse:
            case GossipMessage.PullRequest or GossipMessage.EntryQuery:
                return Take(LimitKind.PeerPulls, 1, now, outbox) == 1 ? message : null;
            case GossipMessage.GroupReport:
                // Not counted with all peers: a flood of entries must not silence a worker.
                return Take(LimitKind.PeerVerifications, 1, now, outbox) == 1 ? message : null;
            case GossipMessage.PeersRequest:
                return Take(LimitKind.PeerExchanges, 1, now, outbox) == 1 ? message : null;
            default:
                return message;
        }
    }

    /// <summary>True when one more topic may begin to be shared now; if not, it waits.</summary>
    public bool MaySubscribe(ClockReading now, Outbox outbox) =>
        Take(LimitKind.PeerSubscriptions, 1, now, outbox) == 1;

    private static long ItemsOf(WantedEntries want) =>
        want.Entries.Slots + want.Headers.Length + (want.WantsProof ? 1 : 0);

    private bool IsAnswer(GossipMessage.PullResponse said)
    {
        if (!_asked.TryGetValue(said.Topic, out var asked)
            || asked.FindIndex(pull => pull.Request == said.Request) is not (>= 0 and var index))
        {
            return false;
        }

        var items = asked[index].Items;
        asked.RemoveAt(index);
        return said.Entries.Length + said.Headers.Length + said.Proofs.Length <= items;
    }

    /// <summary>Clips to the limits; the first ones stay, which leave no gaps.</summary>
    private (ImmutableArray<Entry> Entries, ImmutableArray<ClosureProof> Proofs) Cut(
        ImmutableArray<Entry> entries, ImmutableArray<ClosureProof> proofs, ClockReading now,
        Outbox outbox)
    {
        entries = First(entries, Take(LimitKind.PeerEntries, entries.Length, now, outbox));
        entries = First(entries, Verify(entries.Length, now, outbox));
        return (entries, First(proofs, Verify(2 * proofs.Length, now, outbox) / 2));
    }

    private long Verify(long signatures, ClockReading now, Outbox outbox)
    {
        var taken = Take(LimitKind.PeerVerifications, signatures, now, outbox);
        return Take(LimitKind.Verifications, taken, now, outbox);
    }

    private long Take(LimitKind limit, long amount, ClockReading now, Outbox outbox)
    {
        var taken = amount == 0 ? 0 : peerRateLimiter.Take(limit, amount, now);
        if (taken < amount)
        {
            outbox.Add(new Effect.RecordLimitReached(
                limit, amount - taken, $"{peer.Tail}: {amount - taken} dropped"));
        }

        return taken;
    }

    private static ImmutableArray<T> First<T>(ImmutableArray<T> all, long count) =>
        count >= all.Length ? all : all[..(int)count];
}
