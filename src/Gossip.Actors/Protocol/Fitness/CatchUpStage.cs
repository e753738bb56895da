namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// How far a node is with its first catch-up. It tells its peers, so that two empty nodes do not
/// take each other's word that there is nothing to fetch. The numbers are sent on the wire.
/// </summary>
internal enum CatchUpStage
{
    /// <summary>It is not waiting for anything. A basic peer always reports this.</summary>
    Established = 0,

    /// <summary>It is new, and waits only for the other new members.</summary>
    Idle = 1,

    /// <summary>It may still find a member that has more.</summary>
    Searching = 2,

    /// <summary>It is fetching from a member that has more.</summary>
    Receiving = 3,
}
