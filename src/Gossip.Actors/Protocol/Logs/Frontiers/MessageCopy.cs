namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// Another message with the same message id and content that this node can read. A reader that has
/// seen one of them does not get the other.
/// </summary>
internal sealed record MessageCopy(Dot Dot, int Index, long Position)
{
    /// <summary>The range that has only this message. It computes a hash.</summary>
    public MessageRange Range =>
        new(LogKey.Of(Dot.Log), new(Dot.Seq, Index), new(Dot.Seq, Index + 1));
}
