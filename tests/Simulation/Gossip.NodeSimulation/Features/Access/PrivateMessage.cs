using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>What the users of an owned topic know about one of its messages.</summary>
internal sealed record PrivateMessage(string Marker, Did Author, TimeSpan SentAt)
{
    /// <summary>The entry that its receipt names; null if it was not acknowledged.</summary>
    public EntryId? Entry { get; set; }

    /// <summary>Whether it was refused, or written while the owner denied that right.</summary>
    public bool IsIllegal { get; set; }

    public override string ToString() => Marker;
}
