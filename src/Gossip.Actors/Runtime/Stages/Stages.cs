namespace Gossip.Actors.Runtime;

/// <summary>The stages of a node's start, in order. See docs/internals/lifecycle.md.</summary>
internal enum StartStage
{
    /// <summary>The directory, the key, the store or the seat, and the port are opened.</summary>
    Open,

    /// <summary>The actor system starts, and the parts are built and register their steps.
    /// </summary>
    Build,

    /// <summary>The store and the settings are checked, and the seats are read.</summary>
    Store,

    /// <summary>What the last run knew about its clock and its members is restored.</summary>
    State,

    /// <summary>The state machines that serve all topics start.</summary>
    Actors,

    /// <summary>The stored and the configured topics start.</summary>
    Topics,

    /// <summary>The features that need the topics start, before connections are accepted.</summary>
    Services,

    /// <summary>The node accepts connections, and looks for peers.</summary>
    Peers,

    /// <summary>The node finishes what must precede the application's first call.</summary>
    CatchUp,

    /// <summary>The node joins its cluster, and the host starts the registered consumers.
    /// </summary>
    Intake,
}

/// <summary>The stages of a node's stop, in order. See docs/internals/lifecycle.md.</summary>
internal enum StopStage
{
    /// <summary>No more work is taken from outside, and running requests are answered.</summary>
    Intake,

    /// <summary>Packages send what they have queued, while the node can read and publish.
    /// </summary>
    Flush,

    /// <summary>New reads are refused, and workers and topic actors finish.</summary>
    Handlers,

    /// <summary>Publishes are refused, and members fetch what only this node has.</summary>
    Handover,

    /// <summary>The sessions end, and then the jobs are canceled.</summary>
    Goodbye,

    /// <summary>The jobs finish their last writes.</summary>
    Save,

    /// <summary>The actors end, and so does an actor system of the node's own.</summary>
    Actors,

    /// <summary>The store, the seat, the port and the directory are released.</summary>
    Close,
}
