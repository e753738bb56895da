using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Three accidents of operation befall a fleet. No acknowledged message may be lost while a copy of
/// it exists, and no node may have a problem once the withdrawn messages are published again.
/// </summary>
internal sealed class AccidentScenario : Scenario
{
    private const int AccidentsPerSeed = 3;
    private const int HealingSeconds = 12;

    /// <summary>Longer than every wait of a node that takes over a schedule.</summary>
    private static readonly TimeSpan ScheduleLatenessMax = TimeSpan.FromSeconds(90);

    protected override void Play(Trial trial)
    {
        var world = new AccidentWorld(trial);
        var accidents = new Accidents(world).All;
        for (var i = 0; i < AccidentsPerSeed; i++)
        {
            world.Cluster.Core.ToList().ForEach(node => world.Publish(node, 3));
            world.RunFor(1);
            var (name, happen) = world.Cluster.Draw.Pick(accidents);
            trial.Figures[name] = trial.Figures.GetValueOrDefault(name) + 1;
            happen();
            world.RunFor(HealingSeconds);
        }

        AwaitSchedules(world);
        world.RunFor(HealingSeconds);
        world.Cluster.Watch.Excuse();
        Count(world, trial);
        foreach (var process in world.Running.ToList())
        {
            process.Withdrawals.Republish();
        }

        world.RunFor(HealingSeconds);
        Broken.Unless(
            FindUndelivered(world).Count == 0,
            $"still not delivered: {string.Join(' ', FindUndelivered(world))}");
        world.Cluster.Core.ToList().ForEach(node => CheckHealth(world[node]));
    }

    private static void AwaitSchedules(AccidentWorld world)
    {
        foreach (var (id, dueAt) in world.Ledger.Schedules.OrderBy(schedule => schedule.DueAt))
        {
            while (!TextsOf(world.Members[0], AccidentWorld.Messages).Contains(id))
            {
                Broken.Unless(
                    world.Cluster.Time.Now < dueAt + ScheduleLatenessMax, $"{id} is not published");
                world.RunFor(5);
            }
        }
    }

    private static void Count(AccidentWorld world, Trial trial)
    {
        var listed = world.Running.Where(process => process.Withdrawals.Summary.Any())
            .SelectMany(process => process.Withdrawals.Export()).Select(AccidentLedger.TextOf)
            .ToHashSet();
        var undelivered = FindUndelivered(world);
        Broken.Unless(
            undelivered.IsSubsetOf(listed),
            $"neither delivered nor listed: {string.Join(' ', undelivered.Except(listed))}");
        var copies = world.Members[0].Topics.SelectMany(topic => world.Members[0].Delivered(topic)
            .SelectMany(entry => entry.Payloads)
            .Select(message => WithdrawnCopy.OriginalIdOf(message, topic.Id))
            .OfType<MessageReference>());
        trial.Figures["acknowledged"] = world.Ledger.Acknowledged;
        trial.Figures["without_copy"] = world.Ledger.Acknowledged - world.Ledger.Surviving.Count();
        trial.Figures["republished_by_author"] = copies.Distinct().Count();
        trial.Figures["needed_the_list"] = undelivered.Count;
        trial.Figures["delayed"] = world.Ledger.Schedules.Count();
        trial.Figures["own_early_in_a_pair"] = world.Ledger.EarlyInPair;
    }

    /// <summary>Returns the surviving messages that a node of their topic does not deliver.
    /// </summary>
    private static HashSet<string> FindUndelivered(AccidentWorld world) =>
    [
        .. from topic in world.Ledger.Surviving.GroupBy(message => message.Topic)
           from node in world.Cluster.Core
           where world.Members.Contains(node) || world.TopicOf(node) == topic.Key
           from text in topic.Select(message => message.Text).Except(TextsOf(node, topic.Key))
           select text,
    ];

    private static IEnumerable<string> TextsOf(SimulatedNode node, TopicRef topic) =>
        from entry in node.Delivered(topic)
        from message in WithdrawalRules.MessagesIn(entry, topic.Name)
        select AccidentLedger.TextOf(message.Message.Data);

    private static void CheckHealth(SimulatedProcess process)
    {
        var node = process.Node;
        Broken.Unless(!process.Clock.IsInDoubt, $"node {node.Number} still doubts its clock");
        Broken.Unless(
            !process.Withdrawals.Summary.Any(),
            $"node {node.Number} still lists {process.Withdrawals.Summary.FirstOrDefault()}");
        Broken.Unless(
            node.Topics.All(topic => node.Record.Deliveries[topic.Id].Blocked.IsEmpty),
            $"node {node.Number} waits for a missing entry");
    }
}
