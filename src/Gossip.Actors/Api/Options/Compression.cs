namespace Gossip.Actors;

/// <summary>Messages that a node sends compressed. With Off it accepts none either.</summary>
public enum Compression
{
    Off,

    /// <summary>Answers to pulls.</summary>
    Answers,

    /// <summary>All messages that are large enough.</summary>
    All,
}
