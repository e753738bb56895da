using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Simulation.Scripts;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Draws the operations of a seed. Each is one that its node believes it may do, so few are
/// refused. Each seed weights the kinds anew, because rare races need many operations of one kind.
/// Source: Groce et al. 2012, swarm testing.
/// </summary>
internal sealed class OperationDraw
{
    private const int OperationsMin = 10;
    private const int OperationsMax = 28;
    private static readonly TimeSpan PauseMean = TimeSpan.FromMilliseconds(200);

    /// <summary>Long enough for a checkpoint to be written, released and followed by a trim.
    /// </summary>
    private static readonly TimeSpan LongPause = 6 * AgreementSettings.EntitySettle;

    // Not the cluster's generator: a script must play the same without being drawn.
    private readonly Draw _draw;
    private readonly bool _hasEntities;
    private readonly HashSet<int> _backedUp = [];

    /// <summary>The rest of a race that has begun; other operations may come in between.</summary>
    private readonly Queue<string> _planned = [];
    private AgreementWorld _world = null!;
    private int _labels;

    public OperationDraw(int nodes, int seed)
    {
        _draw = new(seed ^ 0x5bd1e995);
        Settings = new(nodes, seed)
        {
            SegmentSlots = _draw.Chance(0.6) ? 2 : 4,
            HasMinimalClocks = AgeingSeeds.Contains(seed),
            Push = !_draw.Chance(0.1),
            Archive = _draw.Chance(0.2) ? _draw.Random.Next(nodes) : null,
        };
        _hasEntities = _draw.Chance(0.5);
    }

    public AgreementSettings Settings { get; }

    private IEnumerable<SimulatedNode> Nodes => _world.Cluster.Nodes;

    private IEnumerable<Operation> Writes =>
        _world.Operations.Where(operation => operation is { Label: not null, Entries.Count: > 0 });

    public IEnumerable<string> For(AgreementWorld world)
    {
        _world = world;
        foreach (var line in Beginning())
        {
            yield return $"at 0ms {line}";
        }

        (double Weight, Func<string?> Draw)[] kinds =
        [
            (3, () => Interrupt(Partition())), (1, () => Interrupt("heal")),
            (Weight(1), Crash),
            (_hasEntities ? 2 : 6, Publish), (_hasEntities ? 8 : 0, Command),
            (_hasEntities ? Weight(0.5) : 0, Attach), (Weight(2), Erase),
            (Weight(1.5), Invite), (Weight(1), Appoint), (Weight(1.5), Revoke),
            (Weight(1.5), TakeOver), (Weight(0.2), Trim), (Weight(1), Restore),
            (Weight(0.7), Rotate), (Weight(0.4), DisputeSuccession),
            (Weight(0.3), WriteTwice),
            (Weight(0.4), EraseWhileAway), (_hasEntities ? Weight(1) : 0, ReplaceCheckpointer),
            (AgeingSeeds.Contains(Settings.Seed) ? 5 : 0, ReplaceNode),
        ];
        var at = TimeSpan.FromMilliseconds(300);
        for (var left = _draw.Random.Next(OperationsMin, OperationsMax + 1);
            left > 0 || _planned.Count > 0;)
        {
            world.Cluster.RunFor(at - world.Cluster.Time.Now);
            var point = _draw.Random.NextDouble() * kinds.Sum(kind => kind.Weight);
            var line = _planned.Count > 0 && (left <= 0 || _draw.Chance(0.6))
                ? _planned.Dequeue()
                : kinds.First(kind => (point -= kind.Weight) <= 0).Draw();
            if (line is not null)
            {
                if (_draw.Chance(0.15))
                {
                    yield return $"at {Spelled.Time(at)} {Backup()}";
                }

                yield return $"at {Spelled.Time(at)} {line}";
                at += Spelled.Rounded(_draw.Around(PauseMean)) + TimeSpan.FromMilliseconds(1);
                at += line == "wait" ? LongPause : TimeSpan.Zero;
                left--;
            }
        }

        yield return $"at {Spelled.Time(at + Spelled.Rounded(_draw.Around(PauseMean * 3)))} wait";
    }

    private double Weight(double mean) => mean * _draw.Random.Next(3);

    private IEnumerable<string> Beginning()
    {
        var others = Enumerable.Range(1, Settings.Nodes - 1).ToArray();
        int? checkpointer = _hasEntities && _draw.Chance(0.5) ? _draw.Pick(others) : null;
        string?[] lines =
        [
            .. others.Where(_ => _draw.Chance(0.9))
                .Select(node => $"invite 0 {node}{(node == checkpointer ? " checkpoints" : "")}"),
            _draw.Chance(0.7) ? $"appoint 0 {_draw.Pick(others)} successor" : null,
            _draw.Chance(0.5) ? $"appoint 0 {_draw.Pick(others)} delegate" : null,
            _draw.Chance(0.7) ? $"trim 0 {Limit()}" : null,
            .. others.Append(0).Where(_ => _hasEntities && _draw.Chance(0.85))
                .Select(node => $"attach {node}"),
        ];
        return lines.OfType<string>();
    }

    /// <summary>A successor takes over on one side, and the owner revokes it on the other.
    /// </summary>
    private string? DisputeSuccession() => Separate("successor", (owner, successor, companion) =>
    {
        string[] race = [$"take-over {successor}", $"revoke {owner} {successor}"];
        _draw.Random.Shuffle(race);
        return _hasEntities && _draw.Chance(0.5)
            ? [.. race, $"invite {successor} {successor} checkpoints", .. Outlast(companion)]
            : race;
    });

    /// <summary>The owner replaces a checkpointer that goes on working on the other side.</summary>
    private string? ReplaceCheckpointer() => Separate("checkpointer", (owner, old, companion) =>
    [
        $"revoke {owner} {old}", $"invite {owner} {Any(Nodes)!.Number} checkpoints",
        CommandAt(owner), .. Outlast(companion),
    ]);

    /// <summary>Fills a segment with an event, and waits until it could be removed.</summary>
    private string[] Outlast(int node) => [CommandAt(node), PublishAt(node, times: 4), "wait"];

    /// <summary>
    /// Separates the owner from a member with this right, and plans what follows. The plan is given
    /// the owner, that member, and a node on that member's side.
    /// </summary>
    private string? Separate(string right, Func<int, int, int, string[]> plan)
    {
        if (_planned.Count > 0 || Owner() is not { Number: var owner }
            || Any(MembersAt(owner).Where(member => member.Right == right)
                .Select(member => _world.NodeOf(member.Did))
                .Where(node => node.Number != owner)) is not { Number: var other })
        {
            return null;
        }

        int[] side = [.. Nodes.Select(node => node.Number)
            .Where(node => node == other || (node != owner && _draw.Chance(0.5)))];
        Array.ForEach(plan(owner, other, _draw.Pick(side)), _planned.Enqueue);
        return $"part {string.Join(' ', side)}";
    }

    /// <summary>A node is away until retention may have removed the entry with the erasure.
    /// </summary>
    private string? EraseWhileAway()
    {
        if (_planned.Count > 0 || Owner() is not { Number: var owner }
            || Writes.LastOrDefault(write => write.Node!.Number != owner) is not { } last)
        {
            return null;
        }

        string[] plan = [$"erase {owner} {last.Label}", PublishAt(owner, times: 4), "wait"];
        Array.ForEach(plan, _planned.Enqueue);
        return $"part {Any(Nodes.Where(node => node.Number != owner))!.Number}";
    }

    /// <summary>A node writes, is rolled back, and writes again before any peer can warn it.
    /// </summary>
    private string? WriteTwice() => _planned.Count > 0 ? null : By(p => p.MayWrite, node =>
    {
        string Write() => _hasEntities ? CommandAt(node) : PublishAt(node, times: 2);
        string[] plan =
        [
            $"backup {node}", Write(), .. _draw.Chance(0.3) ? Outlast(node) : [],
            $"part {node}", $"roll-back {node}", Write(),
        ];
        Array.ForEach(plan, _planned.Enqueue);
        return Write();
    });

    /// <summary>A new node is invited in place of a writer, which may return later.</summary>
    private string? ReplaceNode()
    {
        if (_planned.Count > 0 || Owner() is not { Number: var owner }
            || Any(Nodes.Where(node => node.Number != owner)) is not { Number: var old })
        {
            return null;
        }

        string Write() => _hasEntities ? CommandAt(old) : PublishAt(old, times: 2);
        string[] plan =
        [
            $"replace {old}", $"invite {owner} {old}", "wait", Write(),
            .. _draw.Chance(0.6) ? new[] { $"bring-back {old}", Write(), Write() } : [],
        ];
        Array.ForEach(plan, _planned.Enqueue);
        return Write();
    }

    /// <summary>Most planned races keep their partition until they are over.</summary>
    private string? Interrupt(string line) =>
        _planned.Count == 0 || _draw.Chance(0.2) ? line : null;

    /// <summary>Separates the owner from a member with this right, and plans what follows.
    /// </summary>
    private string? Separate(string right, Func<int, int, string[]> plan)
    {
        if (_planned.Count > 0 || Owner() is not { Number: var owner }
            || Any(MembersAt(owner).Where(member => member.Right == right)
                .Select(member => _world.NodeOf(member.Did))
                .Where(node => node.Number != owner)) is not { Number: var other })
        {
            return null;
        }

        Array.ForEach(plan(owner, other), _planned.Enqueue);
        var side = Nodes.Select(node => node.Number)
            .Where(node => node == other || (node != owner && _draw.Chance(0.5)));
        return $"part {string.Join(' ', side)}";
    }

    private string Partition()
    {
        var count = _draw.Chance(0.2) ? 3 : 2;
        var sides = Nodes.Select(node => node.Number).GroupBy(_ => _draw.Random.Next(count));
        return $"part {string.Join(" | ", sides.Select(side => string.Join(' ', side)))}";
    }

    private string? Crash() => By(_ => true, node =>
        $"crash {node} for {Spelled.Time(_draw.Around(TimeSpan.FromSeconds(1)))}");

    private string? Publish() =>
        By(policy => policy.MayWrite, node => PublishAt(node, _draw.Random.Next(1, 5)));

    private string PublishAt(int node, int times) => $"publish {node} m{++_labels} times {times}";

    private string? Command() => By(policy => policy.MayWrite, CommandAt);

    private string CommandAt(int node) =>
        $"command {node} e{++_labels} {_draw.Pick(SimulatedRegion.Ids)}";

    private string? Attach() => Any(Nodes.Where(n => !_world.Entities[n.Number].IsAttached))
        is { } node ? $"attach {node.Number}" : null;

    private string? Erase() => Any(Writes) is { } write
        ? $"erase {(_draw.Chance(0.5) ? write.Node : Owner())?.Number ?? 0} {write.Label}"
        : null;

    private string? Invite() => By(policy => policy.MayGovern, node =>
    {
        var members = MembersAt(node).Where(m => m.Right is "writer" or "reader" or "checkpointer")
            .Select(member => _world.NodeOf(member.Did));
        return _hasEntities && _draw.Chance(0.4)
            ? $"invite {node} {Any(Nodes)!.Number} checkpoints"
            : Any(Nodes.Except(members).Where(other => other.Number != node)) is { } stranger
                ? $"invite {node} {stranger.Number}{(_draw.Chance(0.15) ? " reader" : "")}"
                : null;
    });

    private string? Appoint() =>
        Owner() is { } owner && Any(Nodes.Where(node => node != owner)) is { } other
            ? $"appoint {owner.Number} {other.Number} {_draw.Pick(["delegate", "successor"])}"
            : null;

    /// <summary>A member with a role is listed once more, so it is revoked more often.</summary>
    private string? Revoke() => By(policy => policy.MayGovern, node =>
        Any(MembersAt(node).Where(member => member.MayRevoke || member.Right != "writer")
            .Select(member => _world.NodeOf(member.Did))
            .Where(member => member.Number != node)) is { } member
            ? $"revoke {node} {member.Number}"
            : null);

    private string? TakeOver() => Any(Nodes.Where(node => MembersAt(node.Number)
            .Any(member => member.Right == "successor" && member.Did.Equals(node.Did))))
        is { } successor ? $"take-over {successor.Number}" : null;

    private string? Trim() => Owner() is { } owner ? $"trim {owner.Number} {Limit()}" : null;

    private string Limit() => _draw.Chance(0.7) ? "at-once" : "after 1s";

    private string Restore() => _backedUp.Count > 0
        ? $"{_draw.Pick(["restore", "roll-back"])} {_draw.Pick([.. _backedUp])}"
        : Backup();

    private string Backup()
    {
        var node = (_draw.Chance(0.3) ? Owner()?.Number : null) ?? Any(Nodes)!.Number;
        _backedUp.Add(node);
        return $"backup {node}";
    }

    private string? Rotate() => By(_ => true, node => $"rotate {node}");

    /// <summary>One of the nodes that believe that they own the topic.</summary>
    private SimulatedNode? Owner() =>
        Any(Nodes.Where(node => node.Did.Equals(_world.PolicyAt(node)?.Owner)));

    private ImmutableArray<MemberView> MembersAt(int node) =>
        _world.PolicyAt(_world.Cluster[node])?.Members ?? [];

    private string? By(Func<PolicyView, bool> may, Func<int, string?> operation) =>
        Any(Nodes.Where(node => node.IsUp && _world.PolicyAt(node) is { } policy && may(policy)))
            is { } actor ? operation(actor.Number) : null;

    private T? Any<T>(IEnumerable<T> candidates)
        where T : class => candidates.ToArray() is [_, ..] some ? _draw.Pick(some) : null;
}
