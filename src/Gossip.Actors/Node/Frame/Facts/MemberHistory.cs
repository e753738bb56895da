using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// Remembers which nodes were connected as cluster members. A member secret is proven only on a
/// connection, but the author of a message is often down when its message is retried. Thread-safe.
/// </summary>
internal sealed class MemberHistory
{
    /// <summary>A time is renewed, and so stored, at most this often.</summary>
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromHours(1);

    /// <summary>
    /// A node still counts for what it publishes this long after its last connection. That covers
    /// a partition, and it ends the influence of a node that was removed from the cluster.
    /// </summary>
    private static readonly TimeSpan Grace = TimeSpan.FromDays(1);

    /// <summary>
    /// How long a departed node is listed beyond the window of message ids, so that messages which
    /// it wrote in a partition still count when another node brings them.
    /// </summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>In Unix milliseconds; 0 for a node that came back as a stranger.</summary>
    private readonly ConcurrentDictionary<Did, long> _seen = new();

    /// <summary>What members have said, but is in the future by this node's clock.</summary>
    private readonly ConcurrentDictionary<Did, long> _ahead = new();
    private readonly Pulse _changes = new();
    private volatile HashSet<(Did Member, long Seen)> _expired = [];

    /// <summary>The time that a test skips must not end the grace of a member.</summary>
    public Func<long> ReadClockAdvance { get; init; } = () => 0;

    /// <summary>The seats of this node's database that were deleted before it started.</summary>
    public IReadOnlySet<Did> FormerSeats { get; set; } = new HashSet<Did>();

    /// <summary>Completes at the next change.</summary>
    public Task NextChange => _changes.Next;

    /// <summary>The rows to store and to tell other members: those that have not expired.</summary>
    public KeyValuePair<Did, long>[] All =>
        [.. _seen.Where(row => !_expired.Contains((row.Key, row.Value)))];

    /// <summary>The nodes of those rows that have not come back as strangers.</summary>
    public IEnumerable<Did> Remembered => All.Where(row => row.Value > 0).Select(row => row.Key);

    /// <summary>Whether a node was a member when it published something at a time.</summary>
    public bool Includes(Did author, long time) => FormerSeats.Contains(author)
        || (_seen.GetValueOrDefault(author) is > 0 and var at
            && time <= at + Grace.TotalMilliseconds + ReadClockAdvance());

    /// <summary>Adds a stored time, unless a connection has told more.</summary>
    public void Restore(Did peer, long seen) => _seen.TryAdd(peer, seen);

    /// <summary>Records what a new connection has proven.</summary>
    public void Note(Did peer, bool isMember, long now)
    {
        if (!isMember)
        {
            _ahead.TryRemove(peer, out _);
        }

        var seen = _seen.GetValueOrDefault(peer);
        if (isMember ? Math.Abs(now - seen) >= RenewalInterval.TotalMilliseconds : seen > 0)
        {
            _seen[peer] = isMember ? now : 0;
            _changes.Beat();
        }
    }

    /// <summary>Records what a member says of another, unless that one came back as a stranger.
    /// </summary>
    public void Learn(Did peer, long seen, long now)
    {
        // A time in the future would renew a departed node's grace with every connection.
        if (seen > now + RenewalInterval.TotalMilliseconds)
        {
            _ahead[peer] = seen;
            return;
        }

        seen = Math.Min(seen, now);
        if (_seen.TryAdd(peer, seen) || (_seen[peer] is > 0 and var known && known < seen
            && _seen.TryUpdate(peer, seen, known)))
        {
            _changes.Beat();
        }
    }

    /// <summary>A new node hears of its members before they can correct its clock.</summary>
    public void ReviewTimesAhead(long now)
    {
        foreach (var row in _ahead.ToArray().Where(_ahead.TryRemove))
        {
            Learn(row.Key, row.Value, now);
        }
    }

    /// <summary>
    /// Decides anew which rows have expired. Those still count until this process ends, because a
    /// peer may have listed them for a topic that this node joins later. The row of a node that
    /// came back as a stranger stays, or a peer's list would make it a member again.
    /// </summary>
    /// <param name="windowStart">Where the window of message ids begins.</param>
    /// <param name="authors">The nodes of which message ids are stored.</param>
    public void Expire(long windowStart, IReadOnlySet<Did> authors)
    {
        _expired =
        [
            .. from row in _seen
               where row.Value > 0 && row.Value < windowStart - Lifetime.TotalMilliseconds
               where !authors.Contains(row.Key)
               select (row.Key, row.Value),
        ];
        _changes.Beat();
    }

    /// <summary>Records that a peer is still connected.</summary>
    public void Renew(Did peer, long now) => Note(peer, _seen.GetValueOrDefault(peer) > 0, now);
}
