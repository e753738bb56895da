namespace Gossip.NodeSimulation.Caching;

/// <summary>
/// Plans entries that change at most once, at the edges of the faults. The next change of a busy
/// key often repairs a stale entry before any check can see it.
/// </summary>
internal sealed class WitnessPlan(Planner plan)
{
    public void AddSteps()
    {
        var minute = CacheHistory.StalenessMax.TotalSeconds + 1;
        foreach (var fault in plan.Dice.PickSeveral(plan.Faults, 3))
        {
            var node = fault.Command.List("at")[0];
            var others = plan.Members.Except([node]).ToList();
            if (!plan.Members.Contains(node) || others is [])
            {
                continue;
            }

            var other = plan.Dice.Pick(others);
            var from = fault.At.TotalSeconds;
            var until = from + fault.Command.Duration("for").TotalSeconds;
            foreach (var (reader, author) in new[] { (node, other), (other, node) })
            {
                // The first entry must survive, and the others must not.
                plan.Add(Math.Max(0, from - 1), $"load key=c{plan.NextNumber()} at={reader}");
                double[] changes =
                    [from - 0.001, from + 1, from + minute + 1, until - 1, until + 2];
                foreach (var at in changes.Where(at => at > 1 && at <= until + 2))
                {
                    AddChange(at, reader, author);
                }

                double[] reads = [from + minute + 1, from + (2 * minute) + 1, until, until + 6];
                foreach (var at in reads.Where(at => at <= until + 6))
                {
                    plan.Add(at, $"read at={reader}");
                }
            }
        }
    }

    private void AddChange(double at, string reader, string author)
    {
        var key = $"key=c{plan.NextNumber()}";
        plan.Add(Math.Max(0, at - plan.Dice.Pick(0.5, 1.5)), $"load {key} at={reader}");
        plan.Add(at, $"{plan.Dice.Pick("set", "remove", "expire")} {key} at={author}");
    }
}
