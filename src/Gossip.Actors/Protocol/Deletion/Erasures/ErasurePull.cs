using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Fetches the tombstones that one peer has and this node lacks. It asks which logs have erasures,
/// and walks through each log whose fingerprint differs: this node sends the fingerprints of its
/// own ranges, and the peer answers with its tombstones in the ranges that differ.
/// </summary>
internal sealed class ErasurePull(
    TopicState topic, EntryValidator rules, Link link, TimeSpan timeout, Func<long> nextRequest)
{
    /// <summary>How often a request is sent. The next round starts another pull.</summary>
    private const int TriesMax = 4;

    private readonly Queue<LogId> _differing = [];
    private HashSet<UInt128> _known = [];
    private GossipMessage.ErasureRequest? _asked;
    private PendingCommit? _awaited;
    private long _loading;
    private TimeSpan _askedAt;
    private TimeSpan _due;
    private int _tries;

    /// <summary>The last log that the peer listed, if it has more.</summary>
    private LogId? _listedUpTo;

    /// <summary>Where the walk through a log continues; null between logs.</summary>
    private Dot? _next;

    /// <summary>Whether all that the peer offered is durable here.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether the peer did not answer, or sent an invalid tombstone.</summary>
    public bool HasFailed { get; private set; }

    public void Start(ClockReading now, Outbox outbox) =>
        Ask(new(topic.Id, nextRequest(), null, 0, []), now, outbox);

    /// <summary>Asks the peer about the part of a log whose erasures were just read.</summary>
    public void Take(Signal.ErasuresLoaded loaded, ClockReading now, Outbox outbox)
    {
        if (loaded.Request != _loading || _next is not var (log, first))
        {
            return;
        }

        var ranges = loaded.Erasures.Chunk(WireLimits.ErasuresPerRange)
            .Select(range => new ErasedRange(
                range[^1].Dot.Seq, ErasureFingerprint.Of(range.Where(topic.Erasures.Counts))))
            .DefaultIfEmpty()
            .ToArray();
        if (loaded.Erasures.Length < WireLimits.ErasuresPerRequest)
        {
            ranges[^1] = ranges[^1] with { Last = Dot.SeqMax };
        }

        _known = [.. loaded.Erasures.Where(topic.Erasures.Counts).Select(known => known.Extent)];
        Ask(new(topic.Id, loaded.Request, log, first, [.. ranges]), now, outbox);
    }

    public void Take(GossipMessage.ErasureResponse said, ClockReading now, Outbox outbox)
    {
        // A request that was sent twice may be answered twice.
        if (_asked is not { } asked || said.Request != asked.Request)
        {
            return;
        }

        _asked = null;
        if (asked.Ranges.IsEmpty)
        {
            TakeLogs(said.Logs, said.Next > 0, asked.Log);
        }
        else
        {
            _next = said.Next > asked.First ? new(asked.Log!, said.Next) : null;
            TakeTombstones(said.Tombstones, outbox);
        }

        Continue(now, outbox);
    }

    /// <summary>Continues once a page is durable, so that a peer never outruns the disk.</summary>
    public void Resume(PendingCommit stored, ClockReading now, Outbox outbox)
    {
        if (ReferenceEquals(stored, _awaited))
        {
            _awaited = null;
            Continue(now, outbox);
        }
    }

    /// <summary>Sends a request again that is overdue. A late answer is still accepted.</summary>
    public void Retry(ClockReading now, Outbox outbox)
    {
        if (_asked is not null && now.Elapsed >= _due)
        {
            HasFailed = _tries == TriesMax;
            Send(now, outbox);
        }
    }

    /// <summary>Restarts the deadline of a request that a slow link has delayed.</summary>
    public void Delay(ClockReading now, Outbox outbox)
    {
        if (_asked is not null && now.Elapsed + timeout > _due
            && now.Elapsed - _askedAt < PullPipeline.TimeoutsMax * timeout)
        {
            _due = now.Elapsed + timeout;
            outbox.After(timeout, new Signal.PullDue(topic.Id));
        }
    }

    private void TakeLogs(ImmutableArray<ErasedLog> logs, bool hasMore, LogId? after)
    {
        _listedUpTo = hasMore && logs is [.., var last] && last.Log.CompareTo(after) > 0
            ? last.Log
            : null;
        foreach (var (log, fingerprint) in logs.DistinctBy(listed => listed.Log))
        {
            if (fingerprint != topic.Erasures.Tallies.Of(log))
            {
                _differing.Enqueue(log);
            }
        }
    }

    private void TakeTombstones(ImmutableArray<Entry> tombstones, Outbox outbox)
    {
        foreach (var tombstone in tombstones)
        {
            // The peer may not know yet of a revocation or a fork that this node knows.
            if (Erasure.Of(tombstone) is { } erasure
                && !(_known.Add(erasure.Extent) && topic.Erasures.Counts(erasure)))
            {
                continue;
            }

            if (ObjectionTo(tombstone) is var (code, detail))
            {
                outbox.Refuse(code, detail);
                HasFailed = true;
                return;
            }

            topic.Erasures.Take(link, tombstone);
            _awaited = topic.Next;
        }
    }

    private (RefusalCode Code, string Detail)? ObjectionTo(Entry tombstone) =>
        Erasure.Of(tombstone) is null
            ? (RefusalCode.MessageUnexpected, $"{tombstone.Dot}: the tombstone is not erased")
            : rules.RefusalOf(tombstone, isTombstone: true) ?? (rules.IsSigned(tombstone)
                ? null
                : (RefusalCode.SignatureWrong, $"{tombstone.Dot}: the tombstone is not signed"));

    private void Continue(ClockReading now, Outbox outbox)
    {
        if (HasFailed || _awaited is not null)
        {
            return;
        }

        while (!IsReached(_next) && _differing.TryDequeue(out var log))
        {
            _next = new(log, 1);
        }

        if (IsReached(_next))
        {
            _loading = nextRequest();
            outbox.Add(new Effect.LoadErasures(topic.Id, link, _loading, _next!.Value));
        }
        else if (_listedUpTo is not null)
        {
            Ask(new(topic.Id, nextRequest(), _listedUpTo, 0, []), now, outbox);
        }
        else
        {
            IsComplete = true;
        }
    }

    private bool IsReached(Dot? slot) => slot is var (log, seq)
        && topic.Logs.TryGetValue(log, out var state) && seq <= state.Holdings.Last;

    private void Ask(GossipMessage.ErasureRequest request, ClockReading now, Outbox outbox)
    {
        (_asked, _askedAt, _tries) = (request, now.Elapsed, 0);
        Send(now, outbox);
    }

    private void Send(ClockReading now, Outbox outbox)
    {
        if (!HasFailed)
        {
            // The wait doubles, so that a slow link is not filled with copies of one answer.
            var wait = Backoff.Delay(timeout, _tries++, TimeSpan.MaxValue);
            _due = now.Elapsed + wait;
            outbox.Send(link, _asked!);
            outbox.After(wait, new Signal.PullDue(topic.Id));
        }
    }
}
