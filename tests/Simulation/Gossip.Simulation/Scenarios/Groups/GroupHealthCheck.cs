using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Checks once a second that no message waits for a minute without a report, if a worker can reach
/// a node that holds it. It knows of progress only from the <see cref="GroupLedger"/>.
/// </summary>
internal sealed class GroupHealthCheck(GroupWorld world)
{
    private const int SilentSecondsMax = 60;

    private readonly Dictionary<ModelMessage, Wait> _waits = [];

    /// <summary>The causes that any node has reported so far.</summary>
    public SortedSet<string> Reported { get; } = new(StringComparer.Ordinal);

    /// <summary>The longest wait in seconds, whether it was reported or not.</summary>
    public int LongestWait { get; private set; }

    /// <summary>The longest wait of a message whose key no fault has touched.</summary>
    public int LongestInnocentWait { get; private set; }

    /// <summary>The most seconds for which a wait was not reported.</summary>
    public int LongestSilence { get; private set; }

    /// <summary>The causes that nodes report at this moment.</summary>
    public IEnumerable<string> Reports => world.Nodes.SelectMany(node =>
        StallsOf(node).Select(stall => $"{stall.Cause}")
            .Concat(ReportsCondition(node) ? [$"{node.Fitness!.Report.Cause}"] : []));

    /// <summary>
    /// Called when a further fault begins or one ends. A bucket may then move, and its next worker
    /// does not know how long a handler has hung elsewhere.
    /// </summary>
    public void RestartMinute()
    {
        foreach (var wait in _waits.Values)
        {
            wait.Excused = wait.Silent;
        }
    }

    public void Check()
    {
        Reported.UnionWith(Reports);
        var reachable = world.Nodes.Where(node => node.IsWorking).SelectMany(world.ComponentOf)
            .Distinct().ToList();
        var advanced = world.Ledger.Messages
            .Where(message => message.FinishedAt > world.Time.Now - TimeSpan.FromSeconds(1))
            .ToList();
        foreach (var message in world.Ledger.Messages)
        {
            var holders = reachable.FindAll(node => node.Replica.Holds(message.Entry));
            if (message.FinishedBy is not null || holders.Count == 0
                || advanced.Exists(other => world.Ledger.SharesOwner(other, message)))
            {
                _waits.Remove(message);
            }
            else
            {
                var witnesses = holders.SelectMany(world.ComponentOf).Distinct();
                CountSecond(message, witnesses.Any(node => Explains(node, message)));
            }
        }
    }

    private void CountSecond(ModelMessage message, bool isReported)
    {
        _waits.TryAdd(message, new());
        var wait = _waits[message];
        wait.Total++;
        wait.Silent = isReported ? 0 : wait.Silent + 1;
        wait.Excused = isReported ? 0 : wait.Excused;
        LongestWait = Math.Max(LongestWait, wait.Total);
        if (!world.Ledger.Messages.Any(other => other.WasSpoiled
            && world.Ledger.SharesOrder(other, message)))
        {
            LongestInnocentWait = Math.Max(LongestInnocentWait, ++wait.Innocent);
        }

        LongestSilence = Math.Max(LongestSilence, wait.Silent);
        Broken.Unless(
            wait.Silent - wait.Excused <= SilentSecondsMax,
            $"{message} has waited for a minute at {world.Time.Now}, and no node reports it");
    }

    /// <summary>A report counts only if it has to do with the message.</summary>
    private bool Explains(GroupNode node, ModelMessage message)
    {
        var own = node.View?.Workers.FirstOrDefault(worker => worker.Node == node.Did);
        var isOwner = Buckets.Has(own?.Claims ?? 0, message.Bucket);
        return (ReportsCondition(node) && !node.Replica.Holds(message.Entry))
            || message.IsIn(node.State.Lost)
            || StallsOf(node).Any(stall => Buckets.Has(stall.Buckets, message.Bucket)
                || world.RunsOnOneNode || (isOwner && stall.Cause == StallCause.Held));
    }

    private IEnumerable<GroupStall> StallsOf(GroupNode node) =>
        (node.View?.Stalls ?? []).Where(stall => stall.Cause != world.Mutation.HiddenStall);

    private bool ReportsCondition(GroupNode node) =>
        node.Fitness is { Report.IsProblem: true } && !world.Mutation.HidesConditions;

    /// <summary>All four are in seconds.</summary>
    private sealed class Wait
    {
        public int Total { get; set; }

        public int Innocent { get; set; }

        public int Silent { get; set; }

        public int Excused { get; set; }
    }
}
