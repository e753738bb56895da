using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>What release 228347b stored for a topic actor, beside the entries.</summary>
/// <param name="Skipped">The positions that an operator chose to skip.</param>
/// <param name="Snapshot">The snapshot; null if there is none, or if it was not requested.</param>
internal sealed record FormerActor(ImmutableArray<long> Skipped, FormerSnapshot? Snapshot);

/// <summary>A snapshot of release 228347b.</summary>
/// <param name="Position">The last position that the state includes.</param>
/// <param name="State">The bytes that the actor's own Snapshot method returned.</param>
/// <param name="Refusal">Why the actor cannot continue from it; null if it can.</param>
internal sealed record FormerSnapshot(long Position, ReadOnlyMemory<byte> State, string? Refusal);
