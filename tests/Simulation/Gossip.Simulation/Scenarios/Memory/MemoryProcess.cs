using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Memory;

namespace Gossip.Simulation.Scenarios;

/// <summary>Checks the commits of one memory topic during the life of one process.</summary>
internal sealed class MemoryProcess(MemoryWorld world, SimulatedNode node, TopicRef topic)
{
    private readonly long _generation = node.Generation;
    private readonly HashSet<Dot> _delivered = [];
    private readonly Dictionary<Dot, (Entry Entry, TimeSpan Since)> _waiting = [];

    /// <summary>The highest slot of each log that a delivered entry follows, or is.</summary>
    private readonly Dictionary<LogId, long> _passed = [];

    private readonly Dictionary<LogId, long> _heads = [];
    private TimeSpan? _firstDeliveryAt;
    private TimeSpan _lastDeliveryAt;
    private TimeSpan _lastMissAt;
    private long _position;
    private long _lastCommitBytes;

    public SimulatedNode Node => node;

    public TopicRef Topic => topic;

    public bool IsRunning => node.IsUp && node.Generation == _generation;

    public int Deliveries => _delivered.Count;

    public int Late { get; private set; }

    public int MissesTold { get; private set; }

    public int LogsForgotten { get; private set; }

    public TimeSpan WaitMax { get; private set; }

    private string Name => $"node {node.Number} in {topic.Name.Label} at {world.Now}";

    public void Follow(TopicCommit commit)
    {
        LogsForgotten += commit.Forgotten.Length;
        Array.ForEach([.. commit.Forgotten], log => _heads.Remove(log));
        foreach (var entry in commit.Entries.Where(entry => !entry.Header.IsPolicy))
        {
            _waiting[entry.Dot] = (entry, world.Now);
        }

        foreach (var place in commit.Placements)
        {
            Deliver(place);
        }

        foreach (var log in commit.Logs)
        {
            var gone = _waiting.Keys.Where(dot => dot.Log == log.Log
                && (dot.Seq < log.FloorMax || dot.Seq <= log.Delivered || dot.Seq >= log.ClosedAt));
            gone.ToList().ForEach(dot => _waiting.Remove(dot));
        }

        CheckSize(commit);
    }

    /// <summary>
    /// An entry waits for one pull timeout at most for each missing range. It can wait for a gap
    /// in its log, and then for a dependency, which has a gap of its own.
    /// </summary>
    public void CheckWaits()
    {
        foreach (var (entry, since) in _waiting.Values)
        {
            var waited = WaitedSince(since);
            Broken.Unless(
                waited <= 4 * node.Options.Times.PullTimeout,
                $"{Name}: {entry.Dot} has waited for {waited}");
        }
    }

    /// <summary>Checks an entry if the process delivered others before and after a time.</summary>
    public void CheckGotOrTold(Dot dot, TimeSpan from, TimeSpan to) => Broken.Unless(
        !(_firstDeliveryAt + MemoryWorld.RecoveryTime < from && _lastDeliveryAt > to)
            || _delivered.Contains(dot) || _lastMissAt >= from,
        $"{Name}: {dot}, written from {from} to {to}, was missed without notice");

    private void Deliver(DeliveryPosition place)
    {
        var (log, seq) = place.Dot;
        Broken.Unless(_delivered.Add(place.Dot), $"{Name}: {place.Dot} was delivered twice");
        Broken.Unless(place.Position > _position, $"{Name}: a position was used twice");
        var followsMiss = _position > 0 && place.Position > _position + 1;
        if (followsMiss)
        {
            (_lastMissAt, MissesTold) = (world.Now, MissesTold + 1);
        }

        (_position, _lastDeliveryAt) = (place.Position, world.Now);
        _firstDeliveryAt ??= world.Now;
        Late += place.IsLate ? 1 : 0;
        Broken.Unless(
            place.IsLate || seq > _passed.GetValueOrDefault(log),
            $"{Name}: {place.Dot} comes after an entry that follows it, and is not marked as late");
        Broken.Unless(
            followsMiss || !_heads.TryGetValue(log, out var head) || seq <= head + 1,
            $"{Name}: {place.Dot} follows a gap without notice");
        _heads[log] = Math.Max(seq, _heads.GetValueOrDefault(log));
        Pass(log, seq);
        if (_waiting.Remove(place.Dot, out var waiting))
        {
            WaitMax = new(Math.Max(WaitMax.Ticks, WaitedSince(waiting.Since).Ticks));

            // A late entry does not wait for its causes.
            foreach (var cause in place.IsLate ? [] : waiting.Entry.Header.Clock)
            {
                Pass(cause.Log, cause.Seq);
            }
        }
    }

    private void Pass(LogId log, long seq) =>
        _passed[log] = Math.Max(seq, _passed.GetValueOrDefault(log));

    private TimeSpan WaitedSince(TimeSpan since) => world.Now
        - new TimeSpan(Math.Max(since.Ticks, world.ResumedAt.GetValueOrDefault(node.Number).Ticks));

    /// <summary>The commit before this one may be larger than the quota by itself.</summary>
    private void CheckSize(TopicCommit commit)
    {
        if (commit.Entries.IsEmpty)
        {
            return;
        }

        var all = node.Disk.Routed.StatisticsAsync(topic.Id, default).GetAwaiter().GetResult();
        var policy = node.Disk.Store.StatisticsAsync(topic.Id, default).GetAwaiter().GetResult();
        var held = all.Bytes - policy.Bytes
            + ((all.Entries - policy.Entries) * MemoryWindow.EntryOverhead);
        var added = commit.Entries.Sum(entry => (long)entry.Size + MemoryWindow.EntryOverhead);
        var quota = Math.Max(MemoryWorld.LimitsOf(node).BytesMax, _lastCommitBytes);
        Broken.Unless(held <= quota + added, $"{Name}: {held} bytes exceed {quota} + {added}");
        _lastCommitBytes = commit.Entries.All(e => e.Header.IsPolicy) ? _lastCommitBytes : added;
    }
}
