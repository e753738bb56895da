using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Makes the peers of <c>retention.archives</c> look as if they had deleted what the other peers
/// have deleted. A new node would otherwise copy the whole history, only to delete it again.
/// </summary>
internal sealed class ArchivePeers(TopicState topic, GossipOptions options)
{
    /// <summary>Limits the memory that a peer can take by showing logs.</summary>
    private const int LogsMax = 65_536;

    private readonly IReadOnlyList<Did> _listed =
        options.Retention.Protects(topic.Name) ? [] : options.Retention.Archives;

    private readonly HashSet<Link> _archives = [];

    /// <summary>
    /// The latest floors of each trusted peer; a stranger could otherwise hide an archive. A floor
    /// also lies above the slots that the peer has given up, so it falls when they arrive.
    /// </summary>
    private readonly Dictionary<Link, Dictionary<LogId, long>> _floors = [];

    private TimeSpan? _firstShownAt;

    public void Add(Signal.Subscribed peer)
    {
        if (_listed.Contains(peer.Did))
        {
            _archives.Add(peer.Link);
        }
        else if (_listed.Count > 0 && (peer.IsMember || (peer.IsOutbound && !options.HasMembers)))
        {
            _floors.TryAdd(peer.Link, []);
        }
    }

    public void Remove(Link link)
    {
        _archives.Remove(link);
        _floors.Remove(link);
    }

    /// <summary>Records the floors that a peer has shown in a round.</summary>
    public void NoteFloors(Link link, ImmutableArray<LogDigest> rows)
    {
        if (!_floors.TryGetValue(link, out var floors))
        {
            return;
        }

        foreach (var row in rows)
        {
            if (floors.Count < LogsMax || floors.ContainsKey(row.Log))
            {
                floors[row.Log] = row.Holdings.Floor;
            }
        }
    }

    /// <summary>
    /// Returns the lowest slot of a log that is requested from a peer. This node's own digest
    /// counts too: it begins above the slots that were given up, also after a restart.
    /// </summary>
    public long FirstWantedFrom(Link link, LogId log) => _archives.Contains(link)
        ? Math.Max(HighestFloorOf(log) ?? 1, topic.Logs.GetValueOrDefault(log)?.Holdings.Floor ?? 1)
        : 1;

    /// <summary>
    /// Raises the floors of an archive's digests, but never above their heads, and leaves out the
    /// digests that show nothing that is wanted.
    /// </summary>
    public ImmutableArray<LogDigest> Clip(Link link, ImmutableArray<LogDigest> rows) =>
        !_archives.Contains(link) ? rows :
        [
            .. from row in rows
               let first = FirstWantedFrom(link, row.Log)
               where !ShowsOnlyEntriesBelow(row, first)
               let held = row.Holdings
               let floor = Math.Max(held.Floor, Math.Min(first, held.Head))
               select row with { Holdings = new(floor, held.Head, held.Islands) },
        ];

    /// <summary>
    /// Leaves out the logs of an archive that no other peer has shown yet. The archive may just be
    /// the first to answer a new node, so the others get as long as the first catch-up gives them.
    /// </summary>
    public IEnumerable<LogDigest> WithoutPostponed(
        Link link, ImmutableArray<LogDigest> rows, ClockReading now)
    {
        if (!_archives.Contains(link))
        {
            return rows;
        }

        _firstShownAt ??= now.Elapsed;
        return now.Elapsed - _firstShownAt < options.Times.CatchUpTimeout
            ? rows.Where(row => HighestFloorOf(row.Log) is not null || topic.IsPolicyLog(row.Log))
            : rows;
    }

    /// <summary>An end that this node does not know yet is wanted even below the floor.</summary>
    private bool ShowsOnlyEntriesBelow(LogDigest row, long slot) =>
        row.Holdings.Slots > 0 && row.Holdings.Last < slot && row.End >= topic.EndOf(row.Log);

    /// <summary>Returns null if no trusted peer has shown the log.</summary>
    private long? HighestFloorOf(LogId log) =>
        _floors.Values.Max(floors => floors.TryGetValue(log, out var floor) ? floor : (long?)null);
}
