using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Features.Withdrawals;
using Gossip.Actors.Protocol;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>Runs the library's lists of withdrawn messages for one simulated process.</summary>
internal sealed class SimulatedWithdrawals(SimulatedProcess process) : IWithdrawalHost
{
    private readonly Dictionary<TopicId, TopicWithdrawals> _lists = [];

    public Did Self => Node.Did;

    public ClockReading Now => process.Now;

    /// <summary>The pages of own entries that peers have returned.</summary>
    public Queue<Effect.RepublishReturned> Returned { get; } = [];

    public IEnumerable<Withdrawal> Summary => _lists.Values.SelectMany(list => list.Summary);

    private SimulatedNode Node => process.Node;

    /// <summary>Does what the job <c>withdrawn-messages</c> does.</summary>
    public void Step()
    {
        var returned = Returned.ToLookup(page => page.Topic, page => page.Entries);
        Returned.Clear();
        foreach (var (topic, list) in Review(isComplete: false))
        {
            var mayWrite = MayWrite(topic);
            foreach (var page in mayWrite ? returned[topic.Id] : [])
            {
                Done(list.RepublishReturnedAsync(page, default));
            }

            Done(list.RecoverAsync(mayWrite, default));
        }
    }

    /// <summary>Returns the data of all listed messages, as an export does.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Export()
    {
        foreach (var (_, list) in Review(isComplete: true))
        {
            for (var after = ""; after is not null;)
            {
                (var page, after) = Done(list.ReadPageAsync(null, after, default));
                foreach (var message in page)
                {
                    yield return message.Data;
                }
            }
        }
    }

    /// <summary>Publishes all listed messages again, as an operator does.</summary>
    public void Republish()
    {
        foreach (var (_, list) in Review(isComplete: true).Where(item => MayWrite(item.Topic)))
        {
            Done(list.RepublishAsync(null, default));
        }
    }

    public bool Counts(TopicName topic, Did author, long time) =>
        !topic.IsPublic || Node.Options.Members.Contains(author);

    public long FindOldestWrite(TopicId topic) =>
        process.Clock.Now - (long)Node.Options.Retention.KeepDeletions.TotalMilliseconds;

    public Task PublishAsync(
        TopicId topic, ImmutableArray<Payload> messages, CancellationToken stop)
    {
        Broken.Unless(
            process.Publish(topic, [.. messages]) is not null,
            $"node {Node.Number} cannot publish withdrawn messages again");
        return Task.CompletedTask;
    }

    public bool IsConnected(TopicId topic, Did peer) =>
        Node.Record.Topics[topic].Copies.Any(copy => copy.Did == peer);

    public void ReturnToAuthor(TopicId topic, ImmutableArray<Entry> entries) =>
        Node.Tell(new Signal.ReturnEntries(topic, entries));

    private bool MayWrite(TopicRef topic) =>
        Node.Record.Policies.GetValueOrDefault(topic.Id)?.MayWrite ?? topic.Name.IsPublic;

    private IEnumerable<(TopicRef Topic, TopicWithdrawals List)> Review(bool isComplete)
    {
        foreach (var topic in Node.Topics)
        {
            var delivery = Node.Record.Deliveries[topic.Id];
            if (!_lists.ContainsKey(topic.Id) && TopicWithdrawals.MayBeNeeded(delivery))
            {
                _lists[topic.Id] =
                    new(Node.Disk.Store, topic, this, Node.Options.Retention.MessageIdWindow);
            }

            if (_lists.TryGetValue(topic.Id, out var list))
            {
                Done(list.ReviewAsync(delivery, isComplete, default));
                yield return (topic, list);
            }
        }
    }
}
