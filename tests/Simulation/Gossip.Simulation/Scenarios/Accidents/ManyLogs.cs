using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A writer that restarts while it is offline begins a log each time. Its revocation must keep all
/// of them, also on a node that joins afterwards.
/// </summary>
internal sealed class ManyLogs : Scenario
{
    private const int Logs = 2000;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    protected override void Play(Trial trial)
    {
        var cluster = trial.In(new(new() { Nodes = 3, Seed = trial.Seed, Topics = [] }));
        var (owner, writer, late) = (cluster[0], cluster[1], cluster[2]);
        var topic = PolicyChanges.Found(cluster);
        owner.Start();
        writer.Start();
        owner.Govern(topic, new PolicyCommand.Invite(writer.Did, true, 0, ""));
        owner.Govern(topic, new PolicyCommand.Invite(late.Did, false, 0, ""));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        writer.RiskOf = _ => new();
        cluster.Partition(writer.Number);
        for (var i = 0; i < Logs; i++)
        {
            writer.Crash();
            writer.Start();
            var call = writer.Publish(topic.Id, null, BitConverter.GetBytes(i));
            cluster.RunFor(TimeSpan.FromMilliseconds(200));
            Broken.Unless(writer.Record.Receipts.ContainsKey(call), "a publish has waited");
        }

        cluster.Heal();
        Await(() => CountLogs(owner) == Logs);

        owner.Govern(topic, new PolicyCommand.Revoke(writer.Did));
        Await(() => !writer.Record.Policies[topic.Id].MayWrite);
        owner.Crash();
        owner.Start();
        late.Start();

        Await(() => CountLogs(late) == Logs);
        Broken.Unless(CountLogs(owner) == Logs, "the owner has withdrawn logs");

        int CountLogs(SimulatedNode node) => node.Delivered(topic)
            .Select(entry => entry.Header.Log).Distinct().Count(log => log.Author == writer.Did);

        void Await(Func<bool> condition)
        {
            for (var end = cluster.Time.Now + Patience; !condition();)
            {
                Broken.Unless(cluster.Time.Now < end, "the nodes do not agree");
                cluster.RunFor(TimeSpan.FromSeconds(1));
            }
        }
    }
}
