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
        _start = dice.Seconds(12, 20);
        _scenes.Add((3, _start));
        Action plan = kind switch
        {
            PlotKind.Absences => PlanAbsences,
            PlotKind.Outage => PlanOutage,
            PlotKind.Failures => () => PlanFailures(story.HasSeats),
            PlotKind.WrongClock => PlanWrongClock,
            PlotKind.Rollback => () => PlanRollback(story),
            _ => story.HasSeats ? PlanTurnover : PlanFork,
        };
        plan();
    }

    /// <summary>The member that the faults are about.</summary>
    public string Node { get; }

    public IReadOnlyList<Step> Faults => _faults;

    public IReadOnlyList<(double From, double Until)> Scenes => _scenes;

    /// <summary>Later load would often repair what the faults have left behind.</summary>
    public double LoadEnd => _scenes.Max(scene => scene.Until);

    private string Others => string.Join(',', _others);

    /// <summary>A fork needs the author, a peer with its newest entries, and one without.</summary>
    public static int CountMembersFor(PlotKind? kind) => kind == PlotKind.Fork ? 3 : 2;

    /// <summary>A short pause keeps the node's connections, and a long absence ends them.</summary>
    private void PlanAbsences()
    {
        var at = AddWithLoad(_start, ChooseIsolation(), _dice.Seconds(25, 40));
        var pause = $"{_dice.Pick("pause", "suspend")} at={Node}";
        at = AddWithLoad(at + 10, pause, _dice.Seconds(7, 12));
        var absence = $"{_dice.Pick("pause", "stop", "kill")} at={Node}";
        at = AddWithLoad(at + 10, absence, _dice.Seconds(8, 35));
        _scenes.Add((at, at + 5));
    }

    /// <summary>The second scene follows the nodes' reaction to a minute of silence.</summary>
    private void PlanOutage()
    {
        Add(_start, ChooseIsolation(), _dice.Seconds(145, 155));
        _scenes.AddRange((_start, _start + 20), (_start + 65, _start + 75));
    }

    private void PlanFailures(bool hasSeats)
    {
        var failure = hasSeats
            ? _dice.Pick("database-cut", "database-restart", "database-drop")
            : "full-disk";
        var at = AddWithLoad(_start, $"{failure} at={Node}", _dice.Seconds(30, hasSeats ? 55 : 45));
        _scenes.Add((at, at + 15));
        at = AddWithLoad(at + 15, ChooseIsolation(), 10);
        Add(at - 0.1, $"kill at={Node} {_dice.Pick("", "power")}", _dice.Seconds(0, 10));
    }

    private void PlanWrongClock()
    {
        var at = AddWithLoad(_start, $"clock at={Node} by=-{_dice.Pick(5, 20, 7_200)}", 25);
        Add(at + 20, $"{_dice.Pick("stop", "kill")} at={Node}", _dice.Seconds(0, 5));
        at = AddWithLoad(at + 10, $"clock at={Node} by={_dice.Pick(20, 7_200, 2_592_000)}", 25);
        _scenes.Add((at, at + 10));
    }

    /// <summary>A seat becomes vacant twice, each time with the only copy of some writes.</summary>
    private void PlanTurnover()
    {
        foreach (var (index, ending) in _dice.PickSeveral(["kill", "stop"], 2).Index())
        {
            var at = _start + (45 * index);
            var end = at + 8;
            _scenes.Add((at, end));
            Add(at, ChooseIsolation(), 20);
            Add(end - 0.1, $"{ending} at={Node}", 25);
            _scenes.Add((end, end + 25));
        }

        Add(_start + 75, $"scale-up at={Node} {_dice.Pick("", "kill", "power")}", 10);
    }

    /// <summary>
    /// Nodes continue their logs only from images of a clean stop. They return at different times,
    /// so they must not meet until all have.
    /// </summary>
    private void PlanRollback(Story story)
    {
        var all = string.Join(',', story.Nodes);
        var fault = story.HasSeats ? $"database-restore at={Node}" : $"image at={all} cold";
        var end = AddWithLoad(_start, fault, 14);
        foreach (var node in story.HasSeats ? [] : story.Nodes.Skip(1))
        {
            var others = string.Join(',', story.Nodes.TakeWhile(other => other != node));
            Add(end - 0.2, $"partition at={node} from={others} reset", 4);
        }

        _scenes.Add((end + 8, end + 30));
    }

    /// <summary>
    /// The node stays down until its image is back, and then meets only the outdated peer. The
    /// branches meet 35 seconds after the start.
    /// </summary>
    private void PlanFork()
    {
        var (outdated, current) = (_others[0], string.Join(',', _others[1..]));
        Add(_start, $"partition at={outdated} from={Node} reset", 16);
        Add(_start, $"partition at={outdated} from={current} reset", 35);
        Add(_start + 1, $"image at={Node} cold", 10);
        Add(_start + 10, $"partition at={Node} from={current} reset", 27);
        Add(_start + 10.5, $"kill at={Node}", 5.6);
        _scenes.AddRange((_start + 5, _start + 10), (_start + 18, _start + 33));
        if (_dice.Chance(0.5))
        {
            PlanLossOfAuthor();
        }
        else
        {
            _scenes.Add((_start + 35, _start + 45));
        }
    }

    /// <summary>
    /// The author republishes its own branch while it is alone. When it is back, its pushes can
    /// overtake those entries on a slow link.
    /// </summary>
    private void PlanLossOfAuthor()
    {
        Add(_start + 34, $"partition at={Node} from={Others} reset on=fork", 8);
        Add(_start + 40, $"delay at={Node} by=0.3", 25);
        var moment = _dice.Pick("republish after=0.35", $"connect after={_dice.Seconds(1, 1.8)}");
        var loss = $"replace at={Node} {_dice.Pick("", "keep-key")} on={moment}";
        Add(_start + 43, loss, _dice.Seconds(1, 10));
        _scenes.Add((_start + 45.5, _start + 47));
    }

    private string ChooseIsolation() =>
        $"partition at={Node} from={Others} {_dice.Pick("", "reset")}";

    /// <summary>Returns the end of the fault.</summary>
    private double AddWithLoad(double at, string fault, double length)
    {
        Add(at, fault, length);
        _scenes.Add((at, at + length));
        return at + length;
    }

    private void Add(double at, string fault, double length) =>
        _faults.Add(new(at.Seconds(), Command.Parse($"{fault} for={length:0.###}")));
}
