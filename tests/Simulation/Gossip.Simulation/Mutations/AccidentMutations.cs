namespace Gossip.Simulation;

/// <summary>A node continues its logs after a start without asking a peer.</summary>
internal sealed class UnconfirmedLogs : Mutation
{
    public override string Scenario => "accidents";
}

/// <summary>A node does not compare its clock with those of its members.</summary>
internal sealed class UnwitnessedClock : Mutation
{
    public override string Scenario => "accidents";
}

/// <summary>A node publishes its schedules after a pause without comparing them first.</summary>
internal sealed class UnnoticedPause : Mutation
{
    public override string Scenario => "accidents";
}
