namespace Gossip.Actors.Protocol;

/// <summary>How far a topic is with its first catch-up with the other seats in this run.</summary>
internal enum SeatStage
{
    /// <summary>The node has no seat, or the topic is not shared with other seats.</summary>
    NotUsed,
    Asking,
    Done,
}
