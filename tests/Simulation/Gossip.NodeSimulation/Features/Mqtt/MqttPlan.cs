namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Chooses the steps of the devices. Messages and wills share a few names.</summary>
internal sealed class MqttPlan(Planner plan)
{
    private readonly int _devices = plan.Dice.Next(2, 6);
    private readonly int _names = plan.Dice.Next(1, 4);

    private Dice Dice => plan.Dice;

    public void AddSteps()
    {
        // Most sessions exist before the first fault, so that there is something to lose.
        foreach (var device in Enumerable.Range(1, _devices).Where(_ => Dice.Chance(0.7)))
        {
            AddVisit(Dice.Seconds(1.5, 4), device);
        }

        foreach (var at in plan.PickMoments(6, 14))
        {
            AddVisit(at, PickDevice());
        }

        string[] habits = ["", "early", "", "after-oversized"];
        foreach (var (index, at) in plan.PickMoments(10, 20).Index())
        {
            var publish = $"publish device={PickDevice()} {PickNode()} {PickMessage("name")}";
            plan.Add(at, $"{publish} {habits[index % habits.Length]}");
        }

        foreach (var at in plan.PickMoments(1, 3))
        {
            AddTakeover(at);
        }

        foreach (var worker in Enumerable.Range(Device.FirstWorker, Dice.Pick(0, 2, 2, 3)))
        {
            AddWorker(worker);
        }

        foreach (var (index, fault) in plan.Faults.Index())
        {
            AddSleeper(_devices + index + 1, fault);
        }

        // Drills begin early, so that they end before the first fault of a plot.
        foreach (var (name, _) in Dice.PickSeveral(Drills.All, (3 * plan.Density) - 1))
        {
            var nodes = string.Join(',', Enumerable.Range(0, 5).Select(_ => plan.PickMember()));
            var drill = $"drill name={name} at={nodes} n={plan.NextNumber()}";
            plan.Add(Dice.Seconds(3, 3.5), $"{drill} {plan.Maybe(0.5, "v5")}");
        }
    }

    /// <summary>
    /// Adds a device that wakes only once, at the node of a fault. The next connection of a busy
    /// device often repairs what a fault has done to its session, before any check can see it.
    /// </summary>
    private void AddSleeper(int device, Step fault)
    {
        var node = Dice.Pick(fault.Command.List("at"));
        if (plan.Members.Contains(node))
        {
            var delay = Dice.Seconds(0, fault.Command.Duration("for").TotalSeconds);
            var visit = $"visit device={device} for={Dice.Pick(0.5, 3, 3)}";
            plan.Add(Dice.Seconds(1.5, 3), $"{visit} {PickNode()}");
            plan.Add(fault.At.TotalSeconds + delay, $"{visit} at={node}");
        }
    }

    /// <summary>A device vanishes, is sent a message, and connects again.</summary>
    private void AddTakeover(double at)
    {
        var device = PickDevice();
        var sender = (device % _devices) + 1;
        plan.Add(at, $"visit device={device} {PickNode()} for=0.5 end=silent");
        plan.Add(at + 0.6, $"publish device={sender} {PickNode()} {PickMessage("name")}");
        plan.Add(at + Dice.Seconds(0.6, 3), $"visit device={device} {PickNode()} for=3");
    }

    /// <summary>Adds a member of the shared subscription, which is connected most of the time.
    /// </summary>
    private void AddWorker(int device)
    {
        foreach (var at in plan.PickMoments(0, 3).Prepend(Dice.Seconds(1.5, 3)))
        {
            var length = Math.Min(Dice.Seconds(1, 60), plan.Duration + 1 - at);
            var end = Dice.Pick("", "end=broken", "end=silent keep-alive=6");
            plan.Add(at, $"visit device={device} {PickNode()} for={length:0.###} {end}");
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
