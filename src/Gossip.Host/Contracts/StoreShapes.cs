using Gossip.Actors.Storage;

namespace Gossip.Host.Contracts;

/// <summary>A file that was written, and its size.</summary>
internal sealed record StoreFileShape(string File, long Bytes);

/// <summary>The size of a store's file, and what its topics hold.</summary>
internal sealed record StoreStatsShape(long FileBytes, StoredShape[] Topics);

internal sealed record StoredShape(string Topic, StoreStatistics Held);
