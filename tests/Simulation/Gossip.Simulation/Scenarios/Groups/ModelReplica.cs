using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Stands in for a topic's replication, which other scenarios check. Each node has its own causal
/// order of delivery, gives up gaps that no peer can serve, and delivers them late if one can.
/// </summary>
internal sealed class ModelReplica(GroupWorld world, GroupNode node)
{
    private ImmutableList<ModelEntry> _order = [];
    private LogId? _ownLog;
    private TimeSpan _fetchedAt;

    /// <summary>Each of these sets has one bit for each entry of the world.</summary>
    private ulong _held;
    private ulong _lost;
    private ulong _deleted;

    public bool HasCaughtUp { get; set; }

    public long Position => _order.Count;

    public ImmutableDictionary<LogId, IntervalSet> Missing => world.Ledger.Entries
        .Where(Lacks).Select(entry => entry.Dot)
        .Aggregate(world.History.Deleted, (all, dot) => all.SetItem(
            dot.Log,
            all.GetValueOrDefault(dot.Log, IntervalSet.Empty)
                .Union(IntervalSet.Of(new SeqRange(dot.Seq, dot.Seq)))));

    private ulong Settled => _held | _lost | _deleted;

    public bool Holds(ModelEntry entry) => (_held & entry.Bit) != 0;

    public bool Lacks(ModelEntry entry) => ((_lost | _deleted) & entry.Bit) != 0;

    /// <summary>The entries that a peer holds, and that this node still has to fetch.</summary>
    public ulong Unfetched(ModelReplica peer) => peer._held & ~_held & ~_deleted;

    /// <summary>A copy writes a new log, as a restored store does.</summary>
    public ModelReplica Copy() => new(world, node)
    {
        _order = _order,
        _held = _held,
        _lost = _lost,
        _deleted = _deleted,
        HasCaughtUp = HasCaughtUp,
    };

    public void ContinueOldLog() => _ownLog = world.History.Revive();

    public void Publish()
    {
        if (node.IsUp && !node.IsDiskFull)
        {
            _ownLog ??= new(node.Did, world.Draw.Number(), InvitationId.None);
            world.Ledger.Count("entries_in_old_logs", Math.Sign(world.History.LengthOf(_ownLog)));
            Deliver(world.Ledger.Write(_ownLog, Settled));
            node.Notice(isMissingChanged: false);
        }
    }

    public void Pull()
    {
        if (!node.IsUp || node.IsDiskFull || Position == world.Ledger.Entries.Count)
        {
            return;
        }

        var (offered, known, lost) = (0UL, 0UL, _lost);
        foreach (var peer in world.PeersOf(node).Select(peer => peer.Replica))
        {
            (offered, known) = (offered | peer._held, known | peer.Settled);
        }

        foreach (var entry in world.Ledger.Entries.Where(entry => (entry.Past & ~Settled) == 0))
        {
            if ((entry.Bit & offered & ~_held & ~_deleted) != 0 && world.Draw.Chance(0.8)
                && world.Time.Now - _fetchedAt >= node.FetchInterval)
            {
                _fetchedAt = world.Time.Now;
                world.Ledger.Count("late_entries", Lacks(entry) ? 1 : 0);
                Deliver(entry);
            }
            else
            {
                _lost |= entry.Bit & known & ~offered & ~Settled;
            }
        }

        NoteLacked();
        node.Notice(_lost != lost);
    }

    /// <summary>Deletes the beginning of every log, as retention does.</summary>
    public void Trim(int entries)
    {
        if (node.IsUp)
        {
            var oldest = (1UL << entries) - 1;
            _deleted |= Settled & oldest;
            (_held, _lost) = (_held & ~_deleted, _lost & ~_deleted);
            NoteLacked();
            node.Notice(isMissingChanged: true);
        }
    }

    public long Locate(ulong buckets, MessageFrontier progress) => _order
        .TakeWhile(entry => !Holds(entry) || entry.Messages.All(message =>
            progress.Contains(entry.Log, message.Range.From, buckets)))
        .Count();

    public GroupPage Read(long after, int entriesMax)
    {
        var count = Math.Min(entriesMax, world.Draw.Random.Next(1, 9));
        var through = Math.Min(Position, after + count);
        return new(
            after,
            through,
            [
                .. from index in Enumerable.Range((int)after, (int)(through - after))
                   let entry = _order[index]
                   where Holds(entry)
                   select new GroupEntry(index + 1, entry.Log, entry.Entry),
            ]);
    }

    private void NoteLacked() =>
        world.Ledger.Entries.ForEach(entry => entry.WasLacked |= Lacks(entry));

    private void Deliver(ModelEntry entry) =>
        (_order, _held, _lost) = (_order.Add(entry), _held | entry.Bit, _lost & ~entry.Bit);
}
