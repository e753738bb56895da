using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Reads the messages of each node between its sweeps. No deletion may concern one that a consumer
/// still needs, and in the end no message may remain that is beyond the limits.
/// </summary>
internal sealed class HoldWatch(HoldsFeature holds)
{
    private static readonly Situation Spared = new("holds: a node kept an old, unhandled message");
    private static readonly Situation Deleted = new("holds: a node deleted a finished message");

    private readonly Dictionary<StoreId, List<Stored>> _stored = [];

    private World World => holds.World;

    public async Task RunAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            var before = _stored.GetValueOrDefault(instance.Store, []);
            var after = _stored[instance.Store] = await ReadAsync(instance, before);
            if (instance.IsServing && !World.Accidents.Include(FaultKinds.DiskLoss))
            {
                before.Except(after).SelectMany(entry => entry.Messages).ToList()
                    .ForEach(message => CheckDeleted(instance, message));
            }

            World.Ledger.Count(
                Spared, after.Exists(e => IsOld(e) && !e.Messages.All(holds.Handled.Contains)));
            await instance.DelayAsync(2.Seconds());
        }
    }

    /// <summary>The last entry of a log stays, unless its author is still writing that log.
    /// </summary>
    public IEnumerable<Finding> FindUnmet() =>
        from machine in holds.Machines
        where machine.Serving is not null && !World.Accidents.Include(FaultKinds.Clock)
        let stored = _stored.GetValueOrDefault(machine.Serving!.Store, [])
        let due = stored.FindAll(entry => entry.Messages is [_, ..] && (World.Accidents.All is []
            || stored.Exists(e => e.Dot.Log == entry.Dot.Log && e.Dot.Seq > entry.Dot.Seq)))
        where holds.Keep > TimeSpan.Zero
            ? due.Exists(entry => World.Now - entry.SeenAt > holds.Keep / 2)
            : due.Sum(entry => entry.Bytes) > holds.Quota
        select holds.Describe("outlived", $"{machine} still has {due[0].Messages[0]}.");

    private bool IsOld(Stored entry) => World.Now - entry.SeenAt > 30.Seconds();

    private void CheckDeleted(Instance instance, string message)
    {
        World.Ledger.Count(Deleted);
        if (!holds.Handled.Contains(message))
        {
            holds.Fail("unhandled-deleted", $"{instance} has deleted {message}.");
        }

        // A seat continues the subscription from the furthest of its application.
        if (!holds.Acknowledged.Any(read => read.Message == message
            && (read.Store == instance.Store || instance.SharesTablesWith(read.Store.Disk))))
        {
            holds.Fail("unread-deleted", $"{instance} has deleted {message}.");
        }
    }

    private async Task<List<Stored>> ReadAsync(Instance instance, List<Stored> known) =>
    [
        .. from delivered in
               await instance.Node.ReadAsync(new(HoldsFeature.Topic), 0, 1000, instance.Stopping)
           let entry = delivered.Entry
           let texts = entry.Payloads.Select(one => Encoding.UTF8.GetString(one.Data.Span))
           select known.Find(stored => stored.Dot == entry.Dot)
               ?? new(entry.Dot, [.. texts], entry.Size, World.Now),
    ];

    private sealed record Stored(Dot Dot, string[] Messages, long Bytes, TimeSpan SeenAt);
}
