using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Simulation;

/// <summary>Workers do not report the stalls that have one cause.</summary>
internal sealed class SilentStall(StallCause cause) : Mutation
{
    public override string Scenario => "groups-health";

    internal override StallCause? HiddenStall => cause;
}

/// <summary>Nodes do not report that they are behind or cannot store.</summary>
internal sealed class SilentConditions : Mutation
{
    public override string Scenario => "faults-health";

    internal override bool HidesConditions => true;
}

/// <summary>Workers are not told the condition of their nodes.</summary>
internal sealed class UnfitWorkers : Mutation
{
    public override string Scenario => "groups-health";

    internal override bool KeepsConditionsFromGroups => true;
}
