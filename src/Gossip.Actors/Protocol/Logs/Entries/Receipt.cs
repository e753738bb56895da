using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>Location of a published payload, whose id is entry id + index.</summary>
public sealed record Receipt(EntryId Entry, Dot Dot, int Index, long Position)
{
    /// <summary>
    /// Peers that are known to hold it; filled only for publishes that wait for peers.
    /// </summary>
    public ImmutableArray<Did> Holders { get; init; } = [];

    /// <summary>Is set for a delayed message, whose entry is then that of its schedule.</summary>
    internal ScheduleReceipt? Schedule { get; init; }
}
