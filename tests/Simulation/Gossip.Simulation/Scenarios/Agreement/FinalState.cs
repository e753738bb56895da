using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Replication;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// What all stores hold at one moment, and the rights that follow from all their policy entries
/// together. No node's own opinion decides who is a member and so has to agree.
/// </summary>
internal sealed class FinalState
{
    private readonly AgreementWorld _world;
    private readonly Dictionary<SimulatedNode, TopicState> _topics;
    private readonly Dictionary<LogId, long> _closures;
    private readonly Dot[] _forks;

    public FinalState(AgreementWorld world)
    {
        _world = world;
        _forks = [.. world.Written.CountBy(e => e.Dot).Where(n => n.Value > 1).Select(n => n.Key)];
        var records = world.Cluster.Nodes.ToDictionary(n => n, n => n.Load(world.Topic));
        _topics = records.ToDictionary(r => r.Key, r => new TopicState(r.Value));
        var logs = records.Values.SelectMany(record => record.Logs).GroupBy(l => l.Log).ToArray();
        Entry[] policies = [.. records.Values.SelectMany(record => record.Policies).Distinct()];
        Rights = new TopicState(new()
        {
            Topic = world.Topic.Id,
            Name = world.Topic.Name,
            Policies = [.. policies],
            Logs = [.. logs.Select(copies => Merge(copies, policies))],
        }).Permissions;
        Members = [.. world.Cluster.Nodes.Where(node => Rights.Readers.Allow(node.Did))];
        _closures = Members.SelectMany(member => records[member].Logs)
            .Where(log => log.Closure is not null)
            .GroupBy(log => log.Log, log => log.Closure!.Slot)
            .ToDictionary(slots => slots.Key, slots => slots.Min());
    }

    public Permissions Rights { get; }

    /// <summary>The nodes whose present keys may read the topic.</summary>
    public IReadOnlyList<SimulatedNode> Members { get; }

    public TopicState At(SimulatedNode node) => _topics[node];

    /// <summary>Whether the policy does not admit the entry.</summary>
    public bool IsWithdrawn(Entry entry) => Rights.RulingOn(entry.Header.Log) is var ruling
        && (ruling.PermissionState != PermissionState.Admitted || entry.Header.Seq >= ruling.End);

    /// <summary>Whether a fork or an end closes the entry's log before it.</summary>
    public bool IsPastClosure(Entry entry) =>
        entry.Header.Seq >= _closures.GetValueOrDefault(entry.Header.Log, long.MaxValue);

    /// <summary>
    /// Whether its author has signed two entries for its slot or an earlier one. If retention has
    /// removed one of them everywhere, no closure shows that.
    /// </summary>
    public bool IsPastFork(Entry entry) => _forks.Any(
        fork => fork.Log == entry.Header.Log && fork.Seq <= entry.Header.Seq);

    /// <summary>Whether a member's present disk has committed it, trimmed since or not.</summary>
    public bool HasReachedMember(Entry entry) =>
        Members.Any(member => _world.Cluster.Watch.HasHeld(member.Number, entry));

    /// <summary>Whether all members must have the entry, or what it has caused.</summary>
    public bool Counts(Entry entry) =>
        !IsWithdrawn(entry) && !IsPastClosure(entry) && HasReachedMember(entry);

    /// <summary>A log as a node would hold it that was given every copy.</summary>
    private static LogRecord Merge(IGrouping<LogId, LogRecord> copies, Entry[] policies)
    {
        var closure = copies.Select(copy => copy.Closure).MinBy(c => c?.Slot ?? long.MaxValue);
        var held = policies.Where(e => e.Header.Log == copies.Key).Select(e => e.Header.Seq)
            .Where(seq => !(seq >= closure?.Slot)).ToHashSet();
        return new()
        {
            Log = copies.Key,
            Closure = closure,
            Head = Math.Max(
                Math.Min(copies.Max(copy => copy.Head), (closure?.Slot ?? long.MaxValue) - 1),
                Enumerable.Range(1, held.Count).TakeWhile(seq => held.Contains(seq)).Count()),
        };
    }
}
