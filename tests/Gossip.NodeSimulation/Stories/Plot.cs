namespace Gossip.NodeSimulation;

/// <summary>
/// Faults that lead to a state which random ones rarely reach, and the periods in which that state
/// needs load. Times are in seconds.
/// </summary>
internal sealed class Plot
{
    private readonly List<Step> _faults = [];
    private readonly List<(double From, double Until)> _scenes = [];
    private readonly Dice _dice;
    private readonly string[] _others;
    private readonly double _start;

    public Plot(PlotKind kind, Story story, Dice dice)
    {
        _dice = dice;
        Node = dice.Pick(story.Members);
        _others = [.. story.Nodes.Where(name => name != Node)];
        _start = dice.Seconds(10, 20);
        _scenes.Add((3, _start));
        Action plan = kind switch
        {
            PlotKind.Absence => PlanAbsences,
            PlotKind.Crash => PlanCrash,
            PlotKind.Outage => PlanOutage,
            PlotKind.StoreFailure => () => PlanStoreFailure(story.HasSeats),
            PlotKind.Rollback => () => PlanRollback(story),
            PlotKind.Fork => PlanFork,
            PlotKind.InterruptedFork => PlanInterruptedFork,
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
        plan();
    }

    /// <summary>The member that the faults are about.</summary>
    public string Node { get; }

    public IReadOnlyList<Step> Faults => _faults;

    public IReadOnlyList<(double From, double Until)> Scenes => _scenes;

    /// <summary>The time after which no load may begin; null if any time will do.</summary>
    public double? LoadEnd { get; private set; }

    private string Others => string.Join(',', _others);

    /// <summary>A fork needs the author, a peer with its newest entries, and one without.</summary>
    public static int CountMembersFor(PlotKind kind) =>
        kind is PlotKind.Fork or PlotKind.InterruptedFork ? 3 : 2;

    /// <summary>A short absence keeps the node's connections, and a long one ends them.</summary>
    private void PlanAbsences()
    {
        var length = _dice.Seconds(7, 12);
        AddWithLoad(_start, $"{_dice.Pick("pause", "suspend")} at={Node}", length);
        var next = _start + length + _dice.Seconds(10, 20);
        AddWithLoad(next, $"{_dice.Pick("pause", "stop", "kill")} at={Node}", _dice.Seconds(8, 45));
    }

    /// <summary>
    /// The second scene follows the nodes' reaction to a minute of silence. Later load would often
    /// repair what the outage has left behind.
    /// </summary>
    private void PlanOutage()
    {
        var partition = $"partition at={Node} from={Others} {_dice.Pick("", "reset")}";
        Add(_start, partition, _dice.Seconds(145, 155));
        _scenes.AddRange((_start, _start + 20), (_start + 65, _start + 75));
        LoadEnd = _start + 75;
    }

    private void PlanCrash()
    {
        AddWithLoad(_start, $"partition at={Node} from={Others} {_dice.Pick("", "reset")}", 10);
        Add(_start + 9.9, $"kill at={Node} {_dice.Pick("", "power")}", _dice.Seconds(0, 10));
        LoadEnd = _start + _dice.Pick(9.9, 9.9, 40);
    }

    private void PlanStoreFailure(bool hasSeats) => AddWithLoad(
        _start, $"{(hasSeats ? "database-cut" : "full-disk")} at={Node}", _dice.Seconds(35, 50));

    private void PlanRollback(Story story)
    {
        var fault = story.HasSeats
            ? $"database-restore at={Node}"
            : $"image at={string.Join(',', story.Nodes)} {_dice.Pick("", "cold")}";
        AddWithLoad(_start, fault, 12);
        _scenes.Add((_start + 15, _start + 40));
    }

    /// <summary>The branches meet 35 seconds after the start.</summary>
    private void PlanFork()
    {
        var (outdated, current) = (_others[0], string.Join(',', _others[1..]));
        Add(_start, $"partition at={outdated} from={Node} reset", 10.5);
        Add(_start, $"partition at={outdated} from={current} reset", 35);
        Add(_start + 1, $"image at={Node}", 10);
        Add(_start + 9, $"partition at={Node} from={current} reset", 28);
        _scenes.AddRange((_start + 1, _start + 9), (_start + 14, _start + 33));
    }

    /// <summary>
    /// The author republishes its own branch while it is alone. When it is back, its push of the
    /// other branch overtakes those entries on a slow link.
    /// </summary>
    private void PlanInterruptedFork()
    {
        PlanFork();
        Add(_start + 34, $"partition at={Node} from={Others} reset on=fork", 8);
        Add(_start + 40, $"delay at={Node} by=0.3", 25);
        var loss = $"replace at={Node} {_dice.Pick("", "keep-key")} on=republish after=0.35";
        Add(_start + 43, loss, _dice.Seconds(1, 10));
    }

    private void AddWithLoad(double at, string fault, double length)
    {
        Add(at, fault, length);
        _scenes.Add((at, at + length));
    }

    private void Add(double at, string fault, double length) =>
        _faults.Add(new(at.Seconds(), Command.Parse($"{fault} for={length:0.###}")));
}
