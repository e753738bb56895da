namespace Gossip.NodeSimulation;

/// <summary>Runs a story: its steps, the recovery from its faults, and a clean shutdown.</summary>
internal sealed class StoryRun(World world)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    public Outcome Run()
    {
        foreach (var feature in world.Features)
        {
            feature.Prepare();
        }

        world.AllMachines.ForEach(machine => machine.StartUnlessHeld());
        foreach (var step in world.Story.Steps)
        {
            world.Loop.RunFor(step.At - world.Now);
            Execute(step);
        }

        if (world.Loop.RunUntil(HasHealed, Patience))
        {
            world.Trace.Add("story", "all faults have ended");
            new Recovery(world).Run();
        }
        else
        {
            world.Ledger.Add(new("node.never-started", "A node is down after all faults."));
        }

        StopAll();
        return new(world.Ledger.Findings, world.Trace.Digest)
        {
            Situations = world.Ledger.Situations,
            Trace = world.Trace.Lines,
            VirtualTime = world.Now,
        };
    }

    private bool HasHealed() => !world.Accidents.IsAnyActive && !world.Triggers.IsAnyWaiting
        && world.Machines.TrueForAll(machine => machine.Serving is not null);

    private void Execute(Step step)
    {
        world.Trace.Add("story", step.Command.ToString());
        if (step.Feature is { } name)
        {
            world.Features.Single(feature => feature.Name == name).Execute(step.Command);
        }
        else if (step.Command.Has("on"))
        {
            world.Triggers.Add(step.Command);
        }
        else
        {
            Fault.Get(step.Command.Name).Inject(world, step.Command);
        }
    }

    private void StopAll()
    {
        world.Trace.Add("story", "all nodes shut down");
        foreach (var feature in world.Features)
        {
            feature.OnFinished();
        }

        world.IsFinished = true;
        world.Accidents.BeginFinalStop(world.Machines);
        var running = world.AllMachines.Count;
        world.AllMachines.ForEach(machine => machine.HoldDown(Ending.Stop, () => running--));
        world.Loop.RunUntil(() => running == 0, Patience);
    }
}
