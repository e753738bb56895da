using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Headers of entries that wait for delivery: those of the next commit, the next one of each log,
/// and a cache of later ones. The rest is read back from the store, so memory does not grow with
/// the length of the backlog.
/// </summary>
internal sealed class UndeliveredHeaders(TopicState topic)
{
    /// <summary>Headers read at once for a log that falls behind.</summary>
    private const int LoadMax = 256;

    /// <summary>Logs that are read at the same time; it bounds the memory of the answers.</summary>
    private const int LoadingLogsMax = 64;

    /// <summary>
    /// The size of the cache up to which arriving headers are added: about 20,000 of a few writers,
    /// which is more than all running pulls bring. Headers that were read back are needed sooner,
    /// and may take as much again.
    /// </summary>
    private const int ArrivedBytesMax = 4 * 1024 * 1024;

    private readonly Dictionary<Dot, SignedHeader> _arrived = [];
    private readonly Dictionary<LogId, DeliveryHeader> _next = [];
    private readonly HeaderCache _cache = new();
    private readonly HashSet<LogId> _loading = [];
    private readonly SortedSet<LogId> _unread =
    [
        .. topic.Logs.NotPacked
            .Where(log => log.NextToDeliver <= log.Holdings.Head && !topic.IsPolicyLog(log.Log))
            .Select(log => log.Log),
    ];

    /// <summary>Whether headers were read back that no commit has used yet.</summary>
    private bool _hasLoaded;

    /// <summary>Whether delivery waits for headers from the store.</summary>
    public bool IsLoading => IsAnyUnknown || _hasLoaded;

    /// <summary>Whether the next header of some log has still to come from the store.</summary>
    public bool IsAnyUnknown => _unread.Count > 0 || _loading.Count > 0;

    /// <summary>
    /// Returns the header of the next entry of a log; null if that entry is not held, or if its
    /// header must be read back first. If it is not delivered now, call <see cref="Keep"/>.
    /// </summary>
    public DeliveryHeader? NextOf(LogState log)
    {
        var dot = new Dot(log.Log, log.NextToDeliver);
        var isHeld = dot.Seq <= log.Holdings.Head;
        if (isHeld && KeptAt(dot) is { } kept)
        {
            return kept;
        }

        _next.Remove(log.Log);
        var header = !isHeld ? null
            : _arrived.Remove(dot, out var arrived) ? DeliveryHeader.Of(arrived)
            : _cache.Remove(dot);
        if (isHeld && header is null)
        {
            _unread.Add(log.Log);
        }
        else
        {
            _unread.Remove(log.Log);
        }

        if (dot.Seq > log.Holdings.Last)
        {
            _cache.RemoveLog(log.Log);
        }

        return header;
    }

    /// <summary>Keeps the next header of a log for as long as its entry waits.</summary>
    public void Keep(LogId log, DeliveryHeader header)
    {
        if (!_next.ContainsKey(log))
        {
            _next.Add(log, _cache.Compact(header));
        }
    }

    /// <summary>Returns the header of a slot if its log waits there, or else null.</summary>
    public DeliveryHeader? KeptAt(Dot dot) =>
        _next.TryGetValue(dot.Log, out var header) && header.Seq == dot.Seq ? header : null;

    /// <summary>Adds the header of an entry of the next commit.</summary>
    public void AddArrived(SignedHeader header)
    {
        var dot = header.Header.Dot;
        _cache.Remove(dot); // A log that was cut and reopened can get another entry in this slot.
        _arrived[dot] = header;
    }

    /// <summary>Removes the header of an entry that the next commit no longer has.</summary>
    public void RemoveArrived(Dot dot) => _arrived.Remove(dot);

    /// <summary>Removes the headers of a log that another node has delivered.</summary>
    public void RemoveLog(LogId log)
    {
        _next.Remove(log);
        _unread.Remove(log);
        _cache.RemoveLog(log);
    }

    /// <summary>Adds headers that were read back.</summary>
    public void AddLoaded(LogId log, ImmutableArray<SignedHeader> headers)
    {
        _loading.Remove(log);
        _hasLoaded = true;
        foreach (var header in headers.Where(IsUndelivered))
        {
            _cache.Add(log, DeliveryHeader.Of(header));
        }

        topic.Next.Touched.Add(log);
    }

    /// <summary>Caches what a commit has not delivered, as far as there is room.</summary>
    public void FinishCommit()
    {
        if (_cache.Bytes > 2 * ArrivedBytesMax)
        {
            _cache.Clear();
        }

        foreach (var (dot, header) in _arrived)
        {
            if (_cache.Bytes < ArrivedBytesMax && IsUndelivered(header))
            {
                _cache.Add(dot.Log, DeliveryHeader.Of(header));
            }
        }

        if (_next.Count == 0 && _cache.Bytes == 0)
        {
            _cache.ReleaseIds();
        }

        _arrived.Clear();
        _hasLoaded = false;
    }

    /// <summary>Reads the headers that come next; only once all written so far is durable.
    /// </summary>
    public void Read(Outbox outbox)
    {
        while (_loading.Count < LoadingLogsMax && _unread.Min is { } log)
        {
            _unread.Remove(log);
            var state = topic.Logs[log];
            var next = state.NextToDeliver;
            if (next <= state.Holdings.Head && _loading.Add(log))
            {
                var last = Math.Min(state.Holdings.Head, next + LoadMax - 1);
                outbox.Add(new Effect.LoadHeaders(topic.Id, log, new SeqRange(next, last)));
            }
        }
    }

    private bool IsUndelivered(SignedHeader signed) =>
        topic.Logs[signed.Header.Log] is var log
        && signed.Header.Seq > log.Delivered && log.Holds(signed.Header.Seq);
}
