using System.Collections.Immutable;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Storage;
using Gossip.Simulation.Scripts;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Performs the lines of a script of <see cref="Agreement"/>. A line that cannot be performed is
/// skipped, so any line can be dropped from a script.
/// </summary>
internal sealed class OperationStage
{
    private static readonly TimeSpan RestartTime = TimeSpan.FromMilliseconds(100);

    private readonly AgreementWorld _world;
    private readonly Cluster _cluster;
    private readonly Dictionary<(SimulatedNode, CallId), Operation> _calls = [];
    private readonly Dictionary<SimulatedNode, Backup> _backups = [];
    private readonly Dictionary<SimulatedNode, (Operation Asked, ISigner Key)> _rotating = [];

    public OperationStage(AgreementWorld world)
    {
        (_world, _cluster) = (world, world.Cluster);
        world.Answered += TakeAnswer;
    }

    public void Do(string line)
    {
        var words = new Words(line);
        if (words.Take("at") && words.Time() - _cluster.Time.Now is { Ticks: > 0 } wait)
        {
            _cluster.RunFor(wait);
        }

        var operation = new Operation(line);
        _world.Operations.Add(operation);
        switch (words.Next())
        {
            case "part":
                Part(words);
                break;
            case "heal":
                _cluster.Heal();
                break;
            case "wait":
                break;
            case var verb:
                var node = operation.Node = _cluster[words.Number()];
                operation.Owner = _world.PolicyAt(node)?.Owner;
                operation.Refusal = TryOperate(verb, words, node) ? null
                    : !node.IsUp ? "down"
                    : _rotating.ContainsKey(node) ? "rotating"
                    : Ask(verb, words, node, operation);
                break;
        }
    }

    /// <summary>Replaces the partition. The nodes that are not named form one more side.</summary>
    private void Part(Words words)
    {
        var sides = new List<List<int>>();
        do
        {
            sides.Add(words.Numbers());
        }
        while (words.Take("|"));

        _cluster.Heal();
        _cluster.Network.Partition(node => sides.FindIndex(side => side.Contains(node.Number)));
        _world.Count(Occurrence.Partitioned);
    }

    /// <summary>Does what an operator does to a node's process or files.</summary>
    private bool TryOperate(string verb, Words words, SimulatedNode node)
    {
        switch (verb)
        {
            case "crash":
                _world.Count(Occurrence.Crashed, node.IsUp ? 1 : 0);
                _cluster.Crash(node, words.For() ?? RestartTime);
                return true;
            case "backup":
                _backups[node] = new(
                    node.Disk.Backup(),
                    Done(node.Disk.Store.ReadersAsync(_world.Topic.Id, default)));
                return true;
            case "restore" or "roll-back":
                Restore(node, isNoticed: verb == "restore");
                return true;
            case "replace" or "bring-back":
                SwitchMachine(node, isNew: verb == "replace");
                return true;
            case "attach":
                var isLate = _world.Operations.Any(o => o.Kind == Occurrence.Commanded);
                _world.Count(Occurrence.ClassAttachedLate, isLate ? 1 : 0);
                _world.Entities[node.Number].Attach();
                return true;
            default:
                return false;
        }
    }

    /// <summary>
    /// Replaces a node, or brings an earlier one back. An operator keeps the key of a node that has
    /// a role, because the topic would have nobody left to govern it or to write checkpoints.
    /// </summary>
    private void SwitchMachine(SimulatedNode node, bool isNew)
    {
        var hasRole = node.Number == 0 || _world.Operations.Any(operation =>
            operation.Subject == node
            && operation.Kind is Occurrence.SuccessorAppointed or Occurrence.CheckpointerNamed);
        if (hasRole || _rotating.ContainsKey(node))
        {
            return;
        }

        if (isNew)
        {
            node.Replace(_world.UnrelatedKeyFor(node));
        }
        else if (!node.TryBringBack())
        {
            return;
        }

        _backups.Remove(node);
        _world.Restored.Add(node);
        _world.Count(isNew ? Occurrence.Replaced : Occurrence.BroughtBack);
        _cluster.StartLater(node, RestartTime);
    }

    private void Restore(SimulatedNode node, bool isNoticed)
    {
        if (_backups.TryGetValue(node, out var backup))
        {
            _cluster.Crash(node, RestartTime);
            node.Disk.Restore(backup.Commits, isNoticed);
            foreach (var hold in backup.Holds)
            {
                Done(node.Disk.Store.WriteReaderAsync(_world.Topic.Id, hold, default));
            }

            _cluster.Watch.Destroy(node.Number);
            if (!isNoticed)
            {
                _cluster.Watch.TwoFaced.Add(node.Did);
            }

            _world.Restored.Add(node);
            _world.Count(isNoticed ? Occurrence.Restored : Occurrence.RolledBack);
        }
    }

    /// <summary>Makes a user's call. Returns why it cannot be made; null if it was.</summary>
    private string? Ask(string verb, Words words, SimulatedNode node, Operation operation)
    {
        switch (verb)
        {
            case "publish":
                (operation.Kind, operation.Label) = (Occurrence.Published, words.Next());
                Publish(node, operation, words.Take("times") ? words.Number() : 1);
                return null;
            case "command":
                (operation.Kind, operation.Label) = (Occurrence.Commanded, words.Next());
                var entities = _world.Entities[node.Number];
                if (entities.Decide(words.Next(), operation.Label, out var refusal) is { } payload)
                {
                    _calls[(node, node.Publish(_world.Topic.Id, null, [payload]))] = operation;
                }

                return refusal;
            case "erase":
                return Erase(words.Next(), node, operation);
            case "rotate":
                operation.Kind = Occurrence.KeyRotated;
                _rotating[node] = (operation, _world.NextKeyOf(node));
                _world.Keepers[node.Number].IsRotating = true;
                Rotate(node, askedIn: 0);
                return null;
            default:
                var command = PolicyCommandOf(verb, words, operation);
                _calls[(node, node.Govern(_world.Topic, command))] = operation;
                return null;
        }
    }

    private PolicyCommand PolicyCommandOf(string verb, Words words, Operation operation)
    {
        if (verb is "invite" or "revoke" or "appoint")
        {
            operation.Subject = _cluster[words.Number()];
        }

        (operation.Kind, var command) = verb switch
        {
            "take-over" => (Occurrence.TakenOver, (PolicyCommand)new PolicyCommand.TakeOver()),
            "trim" => (Occurrence.RetentionSet, new PolicyCommand.SetTerms(
                words.Take("after") ? new() { Keep = words.Time() } : new() { KeepBytes = 1 })),
            "revoke" => (Occurrence.Revoked, new PolicyCommand.Revoke(KeyOf(operation))),
            "invite" when words.Take("checkpoints") => (
                Occurrence.CheckpointerNamed,
                new PolicyCommand.Invite(KeyOf(operation), true, 0, "") { Checkpoints = true }),
            "invite" => (
                Occurrence.Invited,
                new PolicyCommand.Invite(KeyOf(operation), !words.Take("reader"), 0, "")),
            "appoint" when words.Take("delegate") => (
                Occurrence.DelegateAppointed,
                new PolicyCommand.Appoint(KeyOf(operation), PolicyRole.Delegate)),
            "appoint" when words.Take("successor") => (
                Occurrence.SuccessorAppointed,
                new PolicyCommand.Appoint(KeyOf(operation), PolicyRole.Successor)),
            _ => throw words.Wrong($"'{verb}' is no operation"),
        };
        return command;
    }

    /// <summary>The subject's key as the list of members shows it, or else its newest.</summary>
    private Did KeyOf(Operation operation) =>
        _world.PolicyAt(operation.Node!)?.Members
            .Where(member => !_world.IsRetired(member.Did))
            .FirstOrDefault(member => _world.NodeOf(member.Did) == operation.Subject)?.Did
        ?? operation.Subject!.Did;

    /// <summary>Publishes one after the other, so that each payload gets an entry.</summary>
    private void Publish(SimulatedNode node, Operation operation, int times)
    {
        if (times > 0 && !_rotating.ContainsKey(node))
        {
            var payload = Encoding.UTF8.GetBytes($"{operation.Label}/{times}");
            _calls[(node, node.Publish(_world.Topic.Id, null, payload))] = operation;
            _cluster.Time.In(
                TimeSpan.FromMilliseconds(8), () => Publish(node, operation, times - 1));
        }
    }

    private string? Erase(string label, SimulatedNode node, Operation operation)
    {
        operation.Kind = Occurrence.Erased;
        operation.Target = _world.Operations.Find(o => o.Label == label)?.Entries.LastOrDefault();
        if (operation.Target is not { } target || node.Find(target.Id) is not { IsErased: false })
        {
            return "not held, or erased already";
        }

        _calls[(node, node.Erase(target))] = operation;
        return null;
    }

    /// <summary>Asks each new process again, as a node that finds a pending key does.</summary>
    private void Rotate(SimulatedNode node, long askedIn)
    {
        if (!_rotating.TryGetValue(node, out var rotation))
        {
            return;
        }

        if (node.IsUp && node.Generation != askedIn)
        {
            askedIn = node.Generation;
            _calls[(node, node.Rotate(_world.Topic, rotation.Key))] = rotation.Asked;
        }

        _cluster.Time.In(RestartTime, () => Rotate(node, askedIn));
    }

    private void TakeAnswer(SimulatedNode node, CallId call)
    {
        if (!_calls.Remove((node, call), out var operation))
        {
            return;
        }

        if (node.Record.Declined.TryGetValue(call, out var code))
        {
            operation.Refusal = code;
            return;
        }

        var receipts = node.Record.Receipts[call];
        _world.Count(operation.Kind!.Value, receipts.IsEmpty ? 0 : 1);
        operation.Entries.AddRange(receipts.Select(receipt => _world.EntryOf(receipt.Entry)));
        if (operation.Kind == Occurrence.KeyRotated)
        {
            // The operator restarts the node soon; its last entries may not have left by then.
            _cluster.Time.In(_cluster.Draw.Around(RestartTime), () => FinishRotation(node));
        }
    }

    private void FinishRotation(SimulatedNode node)
    {
        if (_rotating.Remove(node, out var rotation))
        {
            node.Stop();
            node.ReplaceKey(rotation.Key);
            _world.Keepers[node.Number].IsRotating = false;
            _cluster.StartLater(node, RestartTime);
        }
    }

    private sealed record Backup(
        ImmutableArray<TopicCommit> Commits, ImmutableArray<ConsumerOffset> Holds);
}
