namespace Gossip.Actors.Node.Frame.Stages;

/// <summary>The stages of a start, in order. docs/internals/lifecycle.md describes each.
/// </summary>
internal enum StartStage
{
    Open,
    Build,
    Store,
    State,
    Actors,
    Topics,
    Services,
    Peers,
    CatchUp,
    Intake,
}

/// <summary>The stages of a stop, in order. The same page describes each, with its limit.
/// </summary>
internal enum StopStage
{
    Intake,
    Flush,
    Handlers,
    Evacuation,
    Goodbye,
    Save,
    Actors,
    Close,
}
