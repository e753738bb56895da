using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The old logs of a <see cref="GroupWorld"/>, which make its statuses partial. Retention has
/// deleted their entries. The group has lost the first entry of each, and handled the others.
/// </summary>
internal sealed class GroupHistory
{
    private const int EntriesPerLog = 5;

    private readonly Stack<LogId> _idle;
    private readonly HashSet<GroupStatus> _checked = new(ReferenceEqualityComparer.Instance);

    /// <summary>A node whose clock was set back can use a version again after a restart.</summary>
    private readonly Dictionary<(Did Node, long Version), List<GroupStatus>> _written = [];

    public GroupHistory(int logs)
    {
        var author = new SimulatedKeys(0).Self;
        _idle = new(Enumerable.Range(1, logs).Select(i => new LogId(author, (ulong)i, default)));
        Deleted = _idle.ToImmutableDictionary(log => log, _ => IntervalSet.UpTo(EntriesPerLog));
        State = logs == 0 ? GroupState.None : new()
        {
            Exists = true,
            Lost = InAll(new(1, 1)),
            Progress = InAll(new(2, EntriesPerLog)),
        };

        MessageFrontier InAll(SeqRange slots) =>
            MessageFrontier.Of(_idle.Select(log => MessageRange.Of(LogKey.Of(log), slots)));
    }

    /// <summary>What every node has stored at the beginning.</summary>
    public GroupState State { get; }

    public ImmutableDictionary<LogId, IntervalSet> Deleted { get; }

    public int LengthOf(LogId log) => Deleted.ContainsKey(log) ? EntriesPerLog : 0;

    /// <summary>Returns an old log for one writer to continue.</summary>
    public LogId Revive() => _idle.Pop();

    /// <summary>Checks that a node that uses a status has all that its author had.</summary>
    public void CheckStatuses(GroupNode node, GroupView view)
    {
        foreach (var status in view.Workers.Where(_checked.Add))
        {
            var key = (status.Node, status.Version);
            if (status.Node == node.Did)
            {
                _written.TryAdd(key, []);
                _written[key].Add(status);
            }
            else
            {
                Broken.Unless(
                    _written[key].Exists(written => written.Missing.Equals(status.Missing)
                        && Includes(view.State, written.State)),
                    $"node {node.Number} uses a status of {status.WorkerName} without some logs");
            }
        }
    }

    private static bool Includes(GroupState own, GroupState other) =>
        own.Epoch.Keep(other.Epoch, other.Progress).Except(own.Progress).IsEmpty
        && other.Lost.Except(own.Lost).IsEmpty;
}
