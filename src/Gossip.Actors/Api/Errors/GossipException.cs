namespace Gossip.Actors;

/// <summary>Error of a call. <see cref="Code"/> is stable, the message is for people.</summary>
public class GossipException(string code, string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>One of the <see cref="GossipErrorCodes"/>.</summary>
    public string Code => code;
}
