using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// The requests of one topic that one peer has not answered yet. A backlog is requested in several
/// pages at once, so that the link does not wait for the next request. Each page asks for as many
/// entries as are expected to fit, so that the next one can begin where it ends.
/// </summary>
internal sealed class PullPipeline(GossipOptions options, bool ignoresPageLimit)
{
    /// <summary>Requests whose answers are still accepted: those running, and late ones.</summary>
    public const int AnswerableMax = 4 * PullWindow.Pages;

    /// <summary>
    /// Pull timeouts after which a request expires although the link keeps moving. By default that
    /// is an hour, in which the largest frame arrives at the <see cref="RateFloor"/>.
    /// </summary>
    public const int TimeoutsMax = 720;

    /// <summary>
    /// Pull timeouts for which a slow peer is the only one asked for its slots. By default that is
    /// five minutes, in which the largest entry arrives at 32 kbit/s. Asking others sooner would
    /// only fill the link with copies if it is this node's own link that is slow.
    /// </summary>
    private const int ExclusiveTimeouts = 60;

    /// <summary>Pages from this size on mean about 1 Mbit/s, where copies cost little.</summary>
    private const int FastPageBytes = 32 * 1024;

    private readonly List<PendingPull> _running = [];
    private readonly List<long> _expired = [];

    /// <summary>The size of a page on this link; 0 until the first answer.</summary>
    private int _pageBytes;

    /// <summary>The average size of the entries in the last answer; 0 until there is one.</summary>
    private long _entryBytes;

    public IReadOnlyList<PendingPull> Running => _running;

    /// <summary>Whether the last answer took longer than the pull timeout.</summary>
    public bool WasSlow { get; private set; }

    /// <summary>Whether another request may be sent now.</summary>
    public bool HasRoom => _running.Count == 0
        || (IsMeasured && _running.Count < PullWindow.Pages && _running[^1].IsBacklog);

    /// <summary>
    /// Entries to ask for in the next request. Until their size is known, the session's limit in
    /// bytes keeps the page small, or a small number does if the peer ignores that limit.
    /// </summary>
    public long PageEntries => Math.Min(
        options.Sizes.PageEntriesMax,
        IsMeasured ? MeasuredEntries : ignoresPageLimit ? PendingPull.SmallMax : long.MaxValue);

    /// <summary>
    /// Entries that fill a page, rounded up to save envelopes. A page of the largest size leaves a
    /// margin instead, because the peer would cut it short.
    /// </summary>
    private long MeasuredEntries => Math.Max(1, Math.Min(
        (_pageBytes + _entryBytes - 1) / _entryBytes,
        options.Sizes.PageBytesMax / 8 * 7 / _entryBytes));

    private bool IsMeasured => _pageBytes > 0 && _entryBytes > 0;

    private TimeSpan Timeout => options.Times.PullTimeout;

    public void Add(PendingPull pull) => _running.Add(pull);

    public PendingPull? Find(long number) => _running.Find(pull => pull.Number == number);

    /// <summary>Whether the slots of a running request may be asked of another peer too.</summary>
    public bool YieldsTo(PullPipeline other, PendingPull pull, TimeSpan now) =>
        pull.IsOverdue(now)
        || now - pull.Began >= ExclusiveTimeouts * Timeout
        || (now - pull.Began >= Timeout
            && other._pageBytes >= Math.Max(FastPageBytes, 4L * _pageBytes));

    /// <summary>Restarts the deadline of a request that the link has delayed.</summary>
    public void Renew(PendingPull pull, TimeSpan now)
    {
        if (now - pull.Began < TimeoutsMax * Timeout)
        {
            pull.Due = now + Timeout;
        }
    }

    /// <summary>Ends and returns the request that is answered; null if it is not running.</summary>
    public PendingPull? Finish(long number, TimeSpan now)
    {
        var index = _running.FindIndex(pull => pull.Number == number);
        if (index < 0)
        {
            return null;
        }

        // Later requests had to wait for this answer.
        _running[(index + 1)..].ForEach(later => Renew(later, now));
        var pull = _running[index];
        _running.RemoveAt(index);
        WasSlow = now - pull.Began > Timeout;
        return pull;
    }

    /// <summary>Ends a request whose deadline has passed. Its answer is still accepted.</summary>
    public void Expire(PendingPull pull)
    {
        _running.Remove(pull);
        _expired.Add(pull.Number);
        if (_expired.Count > AnswerableMax - PullWindow.Pages)
        {
            _expired.RemoveAt(0);
        }
    }

    /// <summary>Returns true, once, for the number of a request that has expired.</summary>
    public bool TakeLate(long number) => _expired.Remove(number);

    /// <summary>Learns the sizes for the next requests from an answer.</summary>
    public void Measure(ImmutableArray<Entry> entries, int pageBytes)
    {
        _pageBytes = pageBytes;
        if (!entries.IsEmpty)
        {
            _entryBytes = entries.Sum(entry => (long)entry.Size) / entries.Length;
        }
    }
}

/// <summary>A pull request that waits for its answer.</summary>
internal sealed class PendingPull(long number, ImmutableArray<WantedEntries> wants, TimeSpan began)
{
    /// <summary>More entries take long, and a second answer would cost too much.</summary>
    public const int SmallMax = 16;

    public long Number => number;

    public ImmutableArray<WantedEntries> Wants => wants;

    public TimeSpan Began => began;

    /// <summary>Whether the peer did not offer these slots.</summary>
    public bool IsHope { get; init; }

    /// <summary>Whether the peer offered more than fitted into this request.</summary>
    public bool IsBacklog { get; init; }

    /// <summary>When another peer may be asked too; null for never.</summary>
    public TimeSpan? LateAt { get; set; }

    /// <summary>When it expires.</summary>
    public TimeSpan Due { get; set; }

    /// <summary>
    /// Whether a failure is not held against the peer, because a request that was sent along with
    /// this one has failed already.
    /// </summary>
    public bool IsExcused { get; set; }

    public bool IsOverdue(TimeSpan now) => now >= LateAt;

    /// <summary>Whether it asks for some of these entries.</summary>
    public bool Overlaps(ImmutableArray<WantedEntries> others) => wants.Any(mine => others.Any(
        want => want.Log == mine.Log && !want.Entries.Intersect(mine.Entries).IsEmpty));
}
