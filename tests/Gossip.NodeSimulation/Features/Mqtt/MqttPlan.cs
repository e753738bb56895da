namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Chooses the steps of the devices. Messages and wills share a few names.</summary>
internal sealed class MqttPlan(Planner plan)
{
    private readonly int _devices = plan.Dice.Next(3, 8);
    private readonly int _names = plan.Dice.Next(1, 4);

    private Dice Dice => plan.Dice;

    public void AddSteps()
    {
        // Most sessions exist before the first fault, so that there is something to lose.
        foreach (var device in Enumerable.Range(1, _devices).Where(_ => Dice.Chance(0.7)))
        {
            AddVisit(Dice.Seconds(1.5, 4), device);
        }

        foreach (var at in plan.PickMoments(8, 18))
        {
            AddVisit(at, PickDevice());
        }

        foreach (var at in plan.PickMoments(10, 24))
        {
            plan.Add(at, $"publish device={PickDevice()} {PickNode()} {PickMessage("name")}");
        }
    }

    private void AddVisit(double at, int device)
    {
        var length = Math.Min(Dice.Seconds(0, Dice.Pick(0.1, 5, 20, 60)), plan.Duration + 1 - at);
        var end = Dice.Pick("", "", "end=broken", "end=broken", "end=silent keep-alive=6");
        var will = plan.Maybe(0.6, PickMessage("will"));
        plan.Add(at, $"visit device={device} {PickNode()} for={length:0.###} {end} {will}");
        if (Dice.Chance(0.4))
        {
            plan.Add(at + length + Dice.Seconds(0, 3), $"read {PickNode()}");
        }
    }

    private int PickDevice() => Dice.Next(_devices) + 1;

    private string PickNode() => $"at={plan.PickMember()} {plan.Maybe(0.5, "v5")}";

    private string PickMessage(string key) => $"{key}={Dice.Next(_names)} n={plan.NextNumber()} "
        + $"{plan.Maybe(0.5, "qos=2")} {plan.Maybe(0.6, "retain")}";
}
