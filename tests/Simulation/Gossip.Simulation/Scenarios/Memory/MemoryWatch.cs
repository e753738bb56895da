using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>Checks the rules of memory topics that concern more than one node.</summary>
internal sealed class MemoryWatch
{
    private readonly MemoryWorld _world;
    private readonly Dictionary<(int Node, long Generation, TopicId Topic), MemoryProcess>
        _processes = [];

    private readonly Dictionary<(int Node, TopicId Topic, LogId Log), IntervalSet> _held = [];
    private readonly List<(Dot Dot, TimeSpan At)> _published = [];
    private long _claims;

    public MemoryWatch(MemoryWorld world)
    {
        _world = world;
        world.Cluster.Watch.Stored += Follow;
        world.Cluster.Watch.Happened += Follow;
        CheckWaitsRepeatedly();
    }

    /// <summary>Checks that readers of the public topic were told of what they did not get.
    /// </summary>
    public void CheckMisses()
    {
        foreach (var process in _processes.Values
            .Where(process => process.Topic == _world.Public))
        {
            var absences = _world.Absences.FindAll(absence => absence.Node == process.Node.Number
                && absence.To - absence.From > MemoryWorld.LimitsOf(process.Node).Keep);
            foreach (var (dot, at) in _published)
            {
                if (_world.WasCalm(at))
                {
                    process.CheckGotOrTold(dot, at, at + MemoryWorld.RecoveryTime);
                }
                else if (absences.Find(absence => at > absence.From && at < absence.To)
                    is { To.Ticks: > 0 } away && _world.WasCalm(away.To + MemoryWorld.RecoveryTime))
                {
                    process.CheckGotOrTold(dot, away.From, away.To + MemoryWorld.RecoveryTime);
                }
            }
        }
    }

    public void Measure(SortedDictionary<string, double> figures)
    {
        figures["deliveries"] = _processes.Values.Sum(process => process.Deliveries);
        figures["late"] = _processes.Values.Sum(process => process.Late);
        figures["misses_told"] = _processes.Values.Sum(process => process.MissesTold);
        figures["logs_forgotten"] = _processes.Values.Sum(process => process.LogsForgotten);
        figures["wait_ms"] = _processes.Values.Max(process => process.WaitMax.TotalMilliseconds);
        figures["claims_checked"] = _claims;
        figures["score_max"] = _world.Cluster.Nodes.Max(node => node.Record.ScoreMax);
    }

    private void Follow(int number, TopicCommit commit)
    {
        if (commit.Topic == _world.Durable.Id)
        {
            return;
        }

        var node = _world.Cluster[number];
        var topic = commit.Topic == _world.Public.Id ? _world.Public : _world.Owned;
        foreach (var (log, seq) in commit.Entries.Select(entry => entry.Dot))
        {
            var held = _held.GetValueOrDefault((number, topic.Id, log), IntervalSet.Empty);
            _held[(number, topic.Id, log)] = held.Add(new(seq, seq));
        }

        if (topic == _world.Public)
        {
            _published.AddRange(
                from entry in commit.Entries
                where entry.Dot.Log.Author == node.Did && entry.Header.Statement is null
                    && commit.Ages?.ContainsKey(entry.Dot) != true
                select (entry.Dot, _world.Now));
        }

        var key = (number, node.Generation, topic.Id);
        if (!_processes.TryGetValue(key, out var process))
        {
            _processes[key] = process = new(_world, node, topic);
        }

        process.Follow(commit);
    }

    private void Follow(SimulatedNode node, Effect effect)
    {
        switch (effect)
        {
            case Effect.ReportPeerHolds(var topic, var log, var link, _, var head) claim
                when topic != _world.Durable.Id && head >= Math.Max(1, claim.First)
                    && node.EndOf(link)?.Other.Node is { } peer:
                var held = _held.GetValueOrDefault((peer.Number, topic, log), IntervalSet.Empty);
                var counted = IntervalSet.Of(new SeqRange(Math.Max(1, claim.First), head));
                _claims++;
                Broken.Unless(
                    counted.Except(held).IsEmpty,
                    $"node {node.Number} counts a peer for {counted} of {log}, which had {held}");
                break;
            case Effect.Tell(Signal.Misbehaved(_, _, _, var evidence)):
                // Only a fault keeps an honest peer from answering in time.
                Broken.Unless(
                    !_world.WasCalm(_world.Now) && evidence.Contains("did not answer"),
                    $"node {node.Number} penalizes an honest peer at {_world.Now}: {evidence}");
                break;
        }
    }

    private void CheckWaitsRepeatedly() => _world.Cluster.Time.In(TimeSpan.FromSeconds(1), () =>
    {
        foreach (var process in _processes.Values.Where(process => process.IsRunning))
        {
            process.CheckWaits();
        }

        CheckWaitsRepeatedly();
    });
}
