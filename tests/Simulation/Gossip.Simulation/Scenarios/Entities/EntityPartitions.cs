using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Testing;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Entities take commands on all sides of one partition after the other, while clocks jump by an
/// hour, nodes crash, events are erased, a member forks its log, one is restored from a backup and
/// later revoked, and the owner writes checkpoints. After each heal all have the same states, and
/// so has a node that gets nothing of what the checkpoint contains.
/// </summary>
internal sealed class EntityPartitions : Scenario
{
    private const int Partitions = 5;
    private static readonly string[] Ids = ["one", "two", "three"];

    protected override void Play(Trial trial)
    {
        var cluster = trial.In(
            new(new() { Nodes = trial.Nodes, Seed = trial.Seed, Mutation = trial.Mutation }));
        var topic = PolicyChanges.Found(cluster);
        var members = cluster.Nodes.Select(node => new SimulatedEntities(node, topic)).ToList();
        members.ForEach(member => member.Node.Start());
        members[1..].ForEach(other => cluster[0].Govern(topic, PolicyChanges.Invite(other.Node)));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var (last, backup) = (members[^1].Node, members[^1].Node.Disk.Backup());
        for (var partition = 1; partition <= Partitions; partition++)
        {
            cluster.Partition(
                [.. cluster.Nodes.Where(_ => cluster.Draw.Chance(0.5)).Select(n => n.Number)]);
            if (partition == 2)
            {
                cluster.Crash(last, TimeSpan.FromMilliseconds(100));
                last.Disk.Restore(backup, isNoticed: true);
                cluster.Watch.Destroy(last.Number);
            }
            else if (partition == Partitions)
            {
                cluster[0].Govern(topic, new PolicyCommand.Revoke(last.Did));
            }

            for (var step = 0; step < 30; step++)
            {
                Act(cluster, topic, cluster.Draw.Pick(members));
                cluster.RunFor(cluster.Draw.Around(TimeSpan.FromMilliseconds(50)));
            }

            cluster.Heal();
            Fork(cluster, topic, isDue: partition == 3);
            Agree(cluster, topic, partition == Partitions ? members[..^1] : members);
        }

        var owner = members[0].CatchUp();
        trial.Figures["partitions"] = Partitions;
        trial.Figures["events"] = Ids.Sum(id => owner.FoldOf(id).Count);
        trial.Figures["checkpointed"] = (double)owner.Replica.Settled.CountEntries();
        trial.Figures["erased"] = cluster[0].Delivered(topic).Count(entry => entry.IsErased);
        trial.Figures["closed"] = cluster[0].Record.Closed.Count;
        members.ForEach(member => member.Dispose());
    }

    private static void Act(Cluster cluster, TopicRef topic, SimulatedEntities member)
    {
        var (node, random, id) = (member.Node, cluster.Draw.Random, cluster.Draw.Pick(Ids));
        var entities = member.CatchUp();
        switch (random.Next(30))
        {
            case 0:
                node.Clock.Jump(TimeSpan.FromHours(random.Next(-1, 2)));
                break;
            case 1:
                cluster.Crash(node, TimeSpan.FromSeconds(1));
                break;
            case < 4 when node.Number == 0:
                entities.Replica
                    .WriteCheckpoint(entities.Held, node.Clock.UnixMilliseconds, int.MaxValue)
                    .SelectMany(page => page).ToList()
                    .ForEach(part => node.Publish(topic.Id, null, [part]));
                break;
            case < 6:
                entities.Passivate(id);
                break;
            case 6 when node.Delivered(topic).Where(HasOnlyEvents).ToArray() is [_, ..] events:
                node.Erase(cluster.Draw.Pick(events)); // Refused, unless it is owner or author.
                break;
            default:
                // Few ids, so that some commands come twice, and to both sides.
                var command = new EntityCommand(id, Notebook.Draw(random))
                {
                    CommandId = $"{random.Next(50)}",
                };
                node.Publish(topic.Id, null, [entities.Decide(command)!]);
                break;
        }
    }

    private static bool HasOnlyEvents(Entry entry) => entry.Payloads is [_, ..] payloads
        && payloads.All(payload => payload.Headers[0].Key != Payload.CheckpointHeader);

    /// <summary>Node 1 turns out to have signed a second entry in a slot that is applied.</summary>
    private static void Fork(Cluster cluster, TopicRef topic, bool isDue)
    {
        var written = cluster[0].Delivered(topic)
            .Where(e => !e.IsErased && e.Header.Log.Author.Equals(cluster[1].Did)).ToArray();
        if (isDue && written.Length > 0)
        {
            cluster.RunFor(TimeSpan.FromSeconds(8));
            var real = cluster.Draw.Pick(written);
            var other = Entry.Sign(
                real.Header with { Time = 1 }, real.PayloadList, new SimulatedKeys(1));
            cluster.Watch.Forge(other);
            new HostileRelay(cluster, topic.Id)
                .Say(cluster[0], [], [new(real.SignedHeader, other.SignedHeader)]);
        }
    }

    private static void Agree(Cluster cluster, TopicRef topic, List<SimulatedEntities> members)
    {
        var deadline = cluster.Time.Now + TimeSpan.FromMinutes(1);
        do
        {
            Broken.Unless(cluster.Time.Now < deadline, "the members do not hold the same");
            cluster.RunFor(TimeSpan.FromSeconds(2));
        }
        while (members.DistinctBy(m => (m.Node.RootOf(topic), m.Node.Delivered(topic).Count))
            .Count() > 1);

        using var late = new ModelEntities<Note, Note, Notes>(new Notebook(), topic);
        var all = members.ConvertAll(member => member.CatchUp());
        cluster[0].Delivered(topic)
            .Where(e => !all[0].Replica.Settled.Contains(EventId.LogOf(e.Header.Log), e.Header.Seq))
            .ToList().ForEach(entry => late.Add(new(late.Index.Position + 1, entry)));
        foreach (var id in Ids)
        {
            var states = all.Append(late).Select(entities => entities.Show(id)).ToArray();
            Broken.Unless(
                states.Distinct().Count() == 1, $"'{id}' differs: {string.Join('\n', states)}");
        }

        Broken.Unless(
            all.All(entities => entities.Index.Checkpoints.Disputed is null),
            "an honest checkpoint is disputed");
    }
}
