namespace Gossip.NodeSimulation;

/// <summary>
/// Collects the steps of one feature, or the faults. It favors the moments at which faults begin
/// and end, the nodes that they affect, and the scenes of the plot, because that is where things go
/// wrong. Times are in seconds.
/// </summary>
internal sealed class Planner(Story story, double duration, Dice dice, string prefix)
{
    private readonly List<Step> _steps = [.. story.Steps];
    private int _lastNumber;

    public Dice Dice => dice;

    /// <summary>Null if all faults are random.</summary>
    public Plot? Plot { get; init; }

    /// <summary>Multiplies the load. A story with few features can afford more of each.</summary>
    public int Density { get; init; } = 1;

    /// <summary>The time within which steps begin.</summary>
    public double Duration => duration;

    public IReadOnlyList<string> Members => story.Members;

    public IReadOnlyList<string> Sites => story.Sites;

    public IReadOnlyList<string> Nodes => story.Nodes;

    public bool HasSeats => story.HasSeats;

    public bool HasLink => story.HasLink;

    /// <summary>The settings of the feature that is being planned.</summary>
    public Command Settings => story.Features[^1];

    /// <summary>The node that is picked whenever it is among the choices.</summary>
    public string? Focus { get; set; }

    public Story Result => story with { Steps = [.. _steps.OrderBy(step => step.At)] };

    public List<Step> Faults => _steps.FindAll(step => step.Feature is null);

    /// <summary>Adds a step such as "publish at=A". The feature's name is put before it.</summary>
    public void Add(double at, string step) =>
        _steps.Add(new(at.Seconds(), Command.Parse(prefix + step)));

    /// <summary>Returns a number that identifies a message or a call within the feature.</summary>
    public int NextNumber() => ++_lastNumber;

    /// <summary>Returns an argument with a probability, and otherwise nothing.</summary>
    public string Maybe(double probability, string argument) =>
        dice.Chance(probability) ? argument : "";

    public double PickMoment()
    {
        if (Plot is not null && dice.Chance(0.5))
        {
            var (from, until) = dice.Pick(Plot.Scenes);
            return Math.Min(dice.Seconds(from, until), duration);
        }

        if (Faults is not [_, ..] faults || dice.Chance(0.5))
        {
            return dice.Seconds(1, duration);
        }

        var fault = dice.Pick<Step>(faults);
        var edge = fault.At + (dice.Chance(0.5) ? fault.Command.Duration("for") : TimeSpan.Zero);
        if (edge.TotalSeconds > duration + 6)
        {
            return dice.Seconds(1, duration);
        }

        var spread = dice.Pick(0.01, 1, 6);
        return Math.Clamp(edge.TotalSeconds + dice.Seconds(-spread, spread), 1, duration);
    }

    /// <summary>Returns a random number of moments, in order.</summary>
    public double[] PickMoments(int min, int max)
    {
        var count = dice.Next(min, max + 1) * Density;
        return [.. Enumerable.Range(0, count).Select(_ => PickMoment()).Order()];
    }

    /// <summary>
    /// Returns a random number of moments with their members, in order. The node of the plot has
    /// two further ones in each scene.
    /// </summary>
    public (double At, string Node)[] PickCalls(int min, int max)
    {
        var random = PickMoments(min, max).Select(at => (At: at, Node: PickMember()));
        var cued =
            from scene in Plot?.Scenes ?? []
            from _ in Enumerable.Range(0, 2)
            select (At: dice.Seconds(scene.From, scene.Until), Plot!.Node);
        return [.. random.Concat(cued).OrderBy(call => call.At)];
    }

    public string PickMember() => PickFrom(Members);

    public string PickFrom(IReadOnlyList<string> nodes)
    {
        if (Focus is not null && nodes.Contains(Focus))
        {
            return Focus;
        }

        var affected = Faults.SelectMany(fault => fault.Command.List("at"))
            .Where(nodes.Contains)
            .ToList();
        return dice.Pick(affected.Count > 0 && dice.Chance(0.3) ? affected : nodes);
    }

    /// <summary>Returns one node, or sometimes several or all, separated by commas.</summary>
    public string PickGroup() => dice.Chance(0.7)
        ? PickFrom(Nodes)
        : string.Join(',', dice.PickSeveral(Nodes, dice.Pick(2, Nodes.Count)));
}
