namespace Gossip.Actors;

/// <summary>How one message of a topic is related to a second one.</summary>
public enum CausalOrder
{
    /// <summary>
    /// The node lacks one of the messages, or an entry that could connect them. That entry has not
    /// arrived yet, or it has been deleted or withdrawn. A very long search also ends this way.
    /// </summary>
    Unknown,

    /// <summary>The first message happened before the second.</summary>
    Before,

    /// <summary>The first message happened after the second.</summary>
    After,

    /// <summary>Neither message has a recorded dependency on the other.</summary>
    Concurrent,

    /// <summary>Both ids identify the same message.</summary>
    Same,
}
