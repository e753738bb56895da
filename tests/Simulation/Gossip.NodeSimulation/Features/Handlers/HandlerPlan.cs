namespace Gossip.NodeSimulation;

/// <summary>
/// Writes the scripts of inputs, whose words <see cref="ScriptedHandler"/> and
/// <see cref="ScriptedMiddleware"/> explain.
/// </summary>
internal sealed class HandlerPlan(Planner plan)
{
    private static readonly string[] Calls = ["db-publish", "publish", "many", "batch"];

    /// <summary>A story without faults stays free of crashes, so that its checks are strict.
    /// </summary>
    private readonly bool _crashes = plan.Faults.Count > 0 && plan.Dice.Chance(0.6);

    private Dice Dice => plan.Dice;

    public void AddSteps()
    {
        foreach (var (at, node) in plan.PickCalls(6, 9))
        {
            Add(at, node, Dice.Chance(0.5), []);
        }

        foreach (var at in plan.PickMoments(4, 6))
        {
            AddTimer(at);
        }
    }

    /// <summary>Sets a timer, which later inputs, or the same one, may replace or cancel.</summary>
    private void AddTimer(double at)
    {
        var key = $"k{plan.NextNumber()}";
        var count = Dice.Pick(1, 2, 2, 2, 2, 3);
        for (var i = 0; i < count; i++)
        {
            // Only a handler without the inbox reaches the node's schedules directly.
            var hasInbox = Dice.Chance(0.3);
            var verbs = Enumerable.Range(0, Dice.Chance(0.2) ? 2 : 1)
                .Select(call => i + call == 0 || Dice.Chance(0.4) ? "set" : "cancel");
            string[] calls = [.. verbs.Select(verb => $"{plan.Maybe(0.35, "db-")}{verb}={key}")];
            var options = $"delay={Dice.Pick(20, 30, 45)} {plan.Maybe(0.5, "vary")}";
            Add(at, plan.PickMember(), hasInbox, calls, options);
            at += Dice.Seconds(0, Dice.Pick(0.05, 5, 5, 10));
        }
    }

    private void Add(double at, string node, bool hasInbox, string[] timers, string options = "")
    {
        List<string> script = [.. timers];
        var length = timers is [] ? Dice.Next(2, 6) : Dice.Next(2);
        for (var i = 0; i < length; i++)
        {
            Insert(Dice.Chance(0.6)
                ? $"{Dice.Pick(Calls)}={Dice.Pick("same", "new", "open")}"
                : Dice.Pick("row", "row", "save", "save", "wait", hasInbox ? "count" : "row"));
        }

        if (!hasInbox && Dice.Chance(timers is [] ? 0.7 : 0.95))
        {
            script.Add("save");
        }

        var failures = timers is [] ? Dice.Pick(0, 1, 1, 2) : Dice.Pick(0, 0, 1);
        for (var i = 0; i < failures; i++)
        {
            Insert(_crashes && Dice.Chance(0.08) ? "crash" : "fail");
        }

        plan.Add(at, string.Join(' ', [
            $"handle at={node} n={plan.NextNumber()}", hasInbox ? "inbox" : "", options,
            .. PlanMiddleware(), .. script,
        ]));

        void Insert(string word) => script.Insert(Dice.Next(script.Count + 1), word);
    }

    private List<string> PlanMiddleware()
    {
        var late = _crashes && Dice.Chance(0.15) ? "crash-late" : "fail-late";
        string[] kinds =
        [
            plan.Maybe(0.5, "retry"), plan.Maybe(0.4, "audit"),
            plan.Maybe(0.25, Dice.Pick("fail-early", late, late)),
        ];
        var chosen = Dice.PickSeveral(kinds.Where(kind => kind != ""), kinds.Length);

        // There are two places on each side of the inbox.
        var before = Dice.Next(Math.Max(0, chosen.Length - 2), Math.Min(2, chosen.Length) + 1);
        return [.. chosen.Select((kind, i) => $"{(i < before ? "before" : "after")}={kind}")];
    }
}
