namespace Gossip.Simulation;

/// <summary>A stored write still counts although a snapshot covers it and omits it.</summary>
internal sealed class NothingIsVoid : Mutation
{
    public override string Scenario => "latest";
}

/// <summary>A node writes a snapshot although it lacks entries that none covers.</summary>
internal sealed class SnapshotOverGap : Mutation
{
    public override string Scenario => "latest";
}

/// <summary>A node drops a withdrawn snapshot although it has deleted what that covered.</summary>
internal sealed class WithdrawnSnapshotDropped : Mutation
{
    public override string Scenario => "latest";
}
