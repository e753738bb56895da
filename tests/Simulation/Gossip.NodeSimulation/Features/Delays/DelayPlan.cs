namespace Gossip.NodeSimulation;

/// <summary>
/// Plans delayed messages. A step names its schedule with "key" or "id", and otherwise the node
/// generates an id. Like the calls, the due times favor the edges of faults.
/// </summary>
internal sealed class DelayPlan(Planner plan)
{
    private const int Hour = 3_600;
    private const int TenDays = 864_000;

    private Dice Dice => plan.Dice;

    public void AddSteps()
    {
        for (var count = Dice.Next(14, 24) * plan.Density; count > 0; count--)
        {
            AddMessage();
        }

        foreach (var (at, node) in plan.PickCalls(0, 0))
        {
            var message = $"n={plan.NextNumber()} {PickOptions(Dice.Seconds(1, 50))}";
            plan.Add(at, $"schedule at={node} key=k{Dice.Next(5)} {message}");
        }

        // Only a due time very close to the end of a fault beats the comparison with members.
        var faults = plan.Faults.FindAll(fault => !fault.Command.Has("on"));
        foreach (var (earliest, latest) in new[] { (-1.0, 0.1), (-0.05, 0.0), (0.0, 0.02) })
        {
            faults.ForEach(fault => AddMissedCancellation(fault, earliest, latest));
        }
    }

    /// <summary>Another node cancels a message that is due when its node returns from a fault.
    /// </summary>
    private void AddMissedCancellation(Step fault, double earliest, double latest)
    {
        var node = Dice.Pick(fault.Command.List("at"));
        var (from, length) = (fault.At.TotalSeconds, fault.Command.Duration("for").TotalSeconds);
        var others = plan.Members.Where(member => member != node).ToList();
        if (!plan.Members.Contains(node) || others.Count == 0 || from < 3)
        {
            return;
        }

        var (at, number) = (Dice.Seconds(1, from - 1), plan.NextNumber());
        var delay = Math.Max(0.001, from + length - at + Dice.Seconds(earliest, latest));
        plan.Add(at, $"schedule at={node} id=i{number} n={number} delay={delay:0.###}");
        plan.Add(from + Dice.Seconds(0, 1), $"cancel at={Dice.Pick<string>(others)} id=i{number}");
    }

    private void AddMessage()
    {
        double[] moments = [.. Enumerable.Range(0, 3).Select(_ => plan.PickMoment()).Order()];
        var (changeAt, dueAt) = (moments[1], moments[2]);

        // A real system already has schedules when its first fault begins.
        var at = Dice.Chance(0.5) ? Dice.Seconds(1, Math.Min(5, changeAt)) : moments[0];
        var number = plan.NextNumber();
        var name = Dice.Pick($"id=i{number}", $"key=k{number}", $"key=k{Dice.Next(number)}");
        var message = $"n={number} {PickOptions(dueAt - at)}";
        if (Dice.Chance(0.1))
        {
            AddAtAnyMember(at, "schedule", message);
            return;
        }

        AddAtAnyMember(at, "schedule", $"{name} {message}");
        if (Dice.Chance(0.65))
        {
            AddAtAnyMember(changeAt, "cancel", name);
        }

        if (name.StartsWith("id", StringComparison.Ordinal) && Dice.Chance(0.3))
        {
            var retryAt = at + Dice.Seconds(0, Dice.Pick(0.005, 2, 20));
            AddAtAnyMember(retryAt, "schedule", $"{name} {message}");
        }
    }

    private string PickOptions(double untilMoment)
    {
        var delay = Dice.Chance(0.65)
            ? Math.Max(0.001, untilMoment)
            : Dice.Pick(Dice.Seconds(0.001, 10), Hour, Hour, TenDays);
        var options = plan.Maybe(0.3, $"acks={Dice.Pick(1, 1, 2)} expires partition=x");
        return $"delay={delay:0.###} {options}";
    }

    private void AddAtAnyMember(double at, string verb, string arguments) =>
        plan.Add(at, $"{verb} at={plan.PickMember()} {arguments}");
}
