namespace Gossip.NodeSimulation.SignalR;

/// <summary>Chooses the sends, and the calls that concern one connection.</summary>
internal sealed class SignalRPlan(Planner plan)
{
    private Dice Dice => plan.Dice;

    public void AddSteps()
    {
        foreach (var (at, node) in plan.PickCalls(30, 60))
        {
            AddCall(at, $"at={node}");
        }

        plan.Add(plan.PickMoment(), $"send at={plan.PickMember()} large");

        // A client that arrives late in a fault has missed nothing, and has no claim to the past.
        foreach (var fault in plan.Faults)
        {
            var end = (fault.At + fault.Command.Duration("for")).TotalSeconds;
            var connection = $"{PickUser()} on={plan.PickMember()}";
            plan.Add(Math.Max(1, end - 8), $"send at={plan.PickMember()}");
            plan.Add(Math.Max(1, end - 5), $"reconnect {connection}");
            plan.Add(Math.Max(1, end - 2), $"send at={plan.PickMember()}");
        }
    }

    private void AddCall(double at, string node)
    {
        var (user, home) = (PickUser(), plan.PickMember());
        var connection = $"{user} on={home}";
        var several = $"{connection},{plan.PickMember()}";
        var group = $"group={Dice.Pick("red", "red", "blue")}";
        var audience = Dice.Chance(0.6)
            ? Dice.Pick("", group, group, user, connection)
            : Dice.Pick(
                several, $"{several} except", $"{group} {several} except", "group=blue,red,blue",
                $"{user},{Dice.Pick(SignalRFeature.Users)}");
        var target = $"{node} {connection} {plan.Maybe(0.15, "former")}";
        var call = Dice.Chance(0.6) ? $"send {node} {audience}" : Dice.Pick(
            $"join {target} {group}", $"leave {target} {group}",
            $"invoke {target} {plan.Maybe(0.3, "refused")}", $"reconnect {connection}");
        plan.Add(at, call);
        if (Dice.Chance(0.1))
        {
            // The message is still on its way when the client joins.
            plan.Add(at, $"send {node} group=blue");
            plan.Add(at + 0.001, $"join at={home} {connection} group=blue");
        }
        else if (call.Contains("group=", StringComparison.Ordinal))
        {
            // A change of a group holds as soon as its call has completed.
            plan.Add(at + Dice.Pick(0.02, 0.2), $"send at={plan.PickMember()} {group}");
        }
    }

    private string PickUser() => $"user={Dice.Pick(SignalRFeature.Users)}";
}
