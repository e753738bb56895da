namespace Gossip.NodeSimulation;

/// <summary>Looks ahead, for settings whose promises do not survive some faults.</summary>
internal static class StoryFaults
{
    public static bool LosesDisks(this Story story) => story.Steps.Any(step =>
        step.Feature is null && FaultKinds.DiskLoss.HasFlag(Fault.Get(step.Command.Name).Kind));
}
