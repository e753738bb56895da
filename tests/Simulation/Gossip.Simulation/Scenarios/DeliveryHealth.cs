using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Simulation.Scripts;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Plays the storm of the <c>faults</c> scenario, and then keeps its network faults and one more
/// for 90 seconds. A node that delivers nothing for a minute, although a connected peer has more,
/// must report it. After healing, no node may report anything.
/// </summary>
internal sealed class DeliveryHealth : Scenario
{
    private const int FaultSeconds = 90;
    private const int SilentSecondsMax = 60;

    protected override void Play(Trial trial)
    {
        var script = Storm.Everything.Draw(trial.Nodes, trial.Seed);

        // The last act of a storm is the healing.
        var stage = (script with { Acts = script.Acts[..^1] }).Play(trial.Mutation);
        var cluster = trial.In(stage.Cluster);
        stage.Do("run 5s");
        InjectLastingFault(stage);
        var observers = cluster.Core.Select(node => new Observer(cluster, node)).ToList();
        Run(FaultSeconds);

        stage.Do("serve all");
        foreach (var (node, other) in
            from node in cluster.Core from other in cluster.Core select (node, other))
        {
            node.Tell(new Signal.Pardoned(other.Did));
        }

        stage.Do("settle 60s");
        Run(2 * (int)TopicFitness.BehindAfter.TotalSeconds);
        observers.ForEach(observer => observer.RequireQuiet());
        trial.Figures["waited_a_minute"] = observers.Exists(o => o.LongestWait >= 60) ? 1 : 0;
        trial.Figures["silent_seconds_max"] = observers.Max(o => o.LongestSilence);

        void Run(int seconds)
        {
            for (var second = 0; second < seconds; second++)
            {
                stage.Do("run 1s");
                observers.ForEach(observer => observer.Check());
            }
        }
    }

    private static void InjectLastingFault(Stage stage)
    {
        var (core, draw) = (stage.Cluster.Core.ToArray(), stage.Cluster.Draw);
        var victim = draw.Pick(core).Number;
        stage.Do(draw.Pick(
        [
            $"disk {victim} full", $"disk {victim} failing", $"disk {victim} slow",
            $"withhold {victim}", $"slow {victim} 500ms", $"part {victim} oneway",
            $"part {victim} silently",
        ]));
        Array.ForEach(core, node => stage.Do($"publish {node.Number} \"late {node.Number}\""));
    }

    /// <summary>
    /// Runs the library's <see cref="TopicFitness"/> on the views of a node's state machines, and
    /// compares its reports with the stores. The first catch-up counts as done.
    /// </summary>
    private sealed class Observer(Cluster cluster, SimulatedNode node)
    {
        private readonly TopicRef _topic = TopicRef.Public(new(cluster.Shape.Topics[0]));
        private TopicFitness? _fitness;
        private FitnessReport _report;
        private long _generation;
        private int _delivered;
        private int _waited;
        private int _silent;

        public int LongestWait { get; private set; }

        public int LongestSilence { get; private set; }

        public void Check()
        {
            _report = node.IsUp && !cluster.Mutation.HidesConditions ? Judge() : default;
            var own = node.Delivered(_topic).Select(entry => entry.Id).ToHashSet();
            var isWaiting = own.Count == _delivered && node.Links
                .Where(end => node.Record.Subscribers.Contains(end.Link))
                .Any(end => end.Other.Node.Delivered(_topic).Any(entry => !own.Contains(entry.Id)));
            _delivered = own.Count;
            _waited = isWaiting ? _waited + 1 : 0;
            _silent = isWaiting && !_report.IsProblem ? _silent + 1 : 0;
            LongestWait = Math.Max(LongestWait, _waited);
            LongestSilence = Math.Max(LongestSilence, _silent);
            Broken.Unless(
                _silent <= SilentSecondsMax,
                $"node {node.Number} has delivered nothing for a minute, and does not report it");
        }

        /// <summary>An entry that depends on a destroyed one waits for an operator.</summary>
        public void RequireQuiet() => Broken.Unless(
            !_report.IsProblem || (_report.Cause == FitnessCause.Blocked
                && (!cluster.Watch.IsNothingDestroyed || cluster.Dead.Count > 0)),
            $"node {node.Number} reports {_report.Cause} after healing");

        private FitnessReport Judge()
        {
            if (_fitness is null || _generation != node.Generation)
            {
                _generation = node.Generation;
                _fitness = new(true, node.Options.Times.CatchUpTimeout, cluster.Time.Now);
            }

            var delivery = node.Record.Deliveries.GetValueOrDefault(_topic.Id);
            var seen = new TopicObservation
            {
                Members = node.Record.Topics.GetValueOrDefault(_topic.Id)?.Copies ?? [],
                CannotStore = node.Disk.Mood == DiskMood.Full,
                IsDelivering = delivery?.IsDelivering == true,
                Blocked = delivery?.Blocked ?? [],
                Position = delivery?.Position ?? 0,
            };
            return _fitness.Judge(seen, cluster.Time.Now);
        }
    }
}
