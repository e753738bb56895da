namespace Gossip.Actors.Network.Transport;

/// <summary>A connection whose deadlines can follow the progress within a frame.</summary>
internal interface IProgressConnection
{
    /// <summary>
    /// Called on the reader's thread with the number of new bytes while a large frame is arriving,
    /// at most ten times a second.
    /// </summary>
    Action<int>? PartReceived { get; set; }

    /// <summary>
    /// Restarts the deadline of a waiting write. A socket takes more bytes only when a large part
    /// of its buffer is free, which can take minutes although the peer reads all the time.
    /// </summary>
    void ExtendWriteDeadline();
}
